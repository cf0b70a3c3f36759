{{/* The name also selects the pods, so that several releases can share a namespace. */}}
{{- define "raftd.name" -}}
{{- $default := ternary .Release.Name (print .Release.Name "-raftd") (contains "raftd" .Release.Name) -}}
{{- .Values.fullnameOverride | default $default -}}
{{- end }}

{{- define "raftd.memberSecret" -}}
{{- .Values.credentials.memberSecret | default (include "raftd.name" .) -}}
{{- end }}

{{- define "raftd.adminSecret" -}}
{{- .Values.credentials.adminSecret | default (print (include "raftd.name" .) "-admin") -}}
{{- end }}

{{- define "raftd.tlsSecret" -}}
{{- .Values.credentials.tlsSecret | default (print (include "raftd.name" .) "-tls") -}}
{{- end }}

{{/* Empty for the namespace's default account. */}}
{{- define "raftd.serviceAccount" -}}
{{- .Values.serviceAccount.name | default (ternary (include "raftd.name" .) "" .Values.serviceAccount.create) -}}
{{- end }}

{{/* Takes the root context, an object's name, and optionally a map of further labels. */}}
{{- define "raftd.metadata" -}}
{{- $root := first . -}}
{{- $labels := dict "app.kubernetes.io/name" (include "raftd.name" $root) -}}
{{- range slice . 2 }}{{ $labels = mergeOverwrite $labels (default dict .) }}{{ end -}}
name: {{ index . 1 | quote }}
namespace: {{ quote $root.Release.Namespace }}
labels:
  {{- toYaml (merge $labels $root.Values.commonLabels) | nindent 2 }}
{{- end }}

{{/* Takes the root context, and the name by which the pods are selected. */}}
{{- define "raftd.podMetadata" -}}
{{- $values := (first .).Values -}}
labels:
  {{- toYaml (merge (dict "app.kubernetes.io/name" (last .)) $values.podLabels $values.commonLabels) | nindent 2 }}
{{- with $values.podAnnotations }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- define "raftd.tag" -}}
{{- .Values.image.tag | default .Chart.AppVersion -}}
{{- end }}

{{/* The members' URLs, for a container that has the variables of raftd.domainEnv. */}}
{{- define "raftd.servers" -}}
https://{{ range $n := until (int .Values.replicas) }}{{ if $n }},{{ end }}{{ include "raftd.name" $ }}-{{ $n }}.$(DOMAIN){{ end }}
{{- end }}

{{- define "raftd.domainEnv" -}}
- name: NAMESPACE
  valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
- {name: DOMAIN, value: "{{ include "raftd.name" . }}-members.$(NAMESPACE).svc"}
{{- end }}

{{/* For a container that mounts raftd.adminVolume at /etc/raftctl. */}}
{{- define "raftd.adminEnv" -}}
- {name: RAFTCTL_CA, value: /etc/raftctl/ca.pem}
- {name: RAFTCTL_CERT, value: /etc/raftctl/cert.pem}
{{- if eq .Values.credentials.source "cert-manager" }}
- {name: RAFTCTL_KEY, value: /etc/raftctl/key.pem}
{{- end }}
{{- end }}

{{/* Not ca.crt: cert-manager puts the root there, which also vouches for its other issuers. The
     cluster's own CA is ca.pem in the members' Secret. */}}
{{- define "raftd.tlsItems" -}}
[{key: tls.crt, path: cert.pem}, {key: tls.key, path: key.pem}]
{{- end }}

{{- define "raftd.adminVolume" -}}
{{- if eq .Values.credentials.source "cert-manager" -}}
- name: admin
  projected:
    defaultMode: 288
    sources:
      - secret:
          name: {{ include "raftd.adminSecret" . }}
          items: {{ include "raftd.tlsItems" . }}
      - secret:
          name: {{ include "raftd.memberSecret" . }}
          items: [{key: ca.pem, path: ca.pem}]
{{- else -}}
- {name: admin, secret: {secretName: {{ include "raftd.adminSecret" . }}, defaultMode: 288}}
{{- end }}
{{- end }}

{{/* The settings that all pods share. */}}
{{- define "raftd.pod" -}}
automountServiceAccountToken: {{ .Values.serviceAccount.automount }}
enableServiceLinks: false
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - {name: {{ quote . }}}
  {{- end }}
{{- end }}
securityContext:
  {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- end }}

{{/* The settings that all containers share. */}}
{{- define "raftd.container" -}}
{{- with .Values.image.pullPolicy -}}
imagePullPolicy: {{ . }}
{{ end -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* Takes .Values or .Values.archiver, and prints the placement settings that are not empty. */}}
{{- define "raftd.placement" -}}
{{- range $key, $value := pick . "affinity" "nodeSelector" "priorityClassName" "tolerations" "topologySpreadConstraints" }}
{{- if $value }}
{{ toYaml (dict $key $value) }}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes a volume's values. */}}
{{- define "raftd.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .storageClass }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests: {storage: {{ .size }}}
{{- end }}

{{/* Takes an option's name. */}}
{{- define "raftd.variable" -}}
RAFTD_{{ upper . | replace "-" "_" }}
{{- end }}

{{/* Takes an option's value. Helm reads the numbers of a values file as floating point, and
     Kubernetes would expand "$(NAME)" and "$$". */}}
{{- define "raftd.optionValue" -}}
{{- if kindIs "string" . }}{{ replace "$" "$$" . | quote }}
{{- else if kindIs "bool" . }}{{ ternary 1 0 . | quote }}
{{- else if eq (float64 (int64 .)) (float64 .) }}{{ int64 . | quote }}
{{- else }}{{ quote . }}
{{- end }}
{{- end }}
