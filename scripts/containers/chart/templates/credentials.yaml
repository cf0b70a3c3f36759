{{/* Creates the Secrets that are missing. They are hooks, and so not part of the release: no upgrade,
     rollback or uninstallation changes them, and an administrator can edit the users file. */}}
{{- define "raftd.secret" }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "raftd.metadata" (list .root .name) | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: {{ quote .order }}
    {{- with .hosts }}
    raftd/hosts: {{ quote . }}
    {{- end }}
type: {{ .type | default "Opaque" }}
data:
  {{- range $key, $value := .files }}
  {{ $key }}: {{ b64enc $value }}
  {{- end }}
{{- end }}

{{- if and (eq .Values.credentials.source "chart") (not .Values.restorePod) }}
{{- $name := include "raftd.name" . }}
{{- $namespace := .Release.Namespace }}
{{- $days := 3650 }}
{{- $memberName := include "raftd.memberSecret" . }}
{{- $adminName := include "raftd.adminSecret" . }}
{{- $caName := print $name "-ca" }}
{{- $member := lookup "v1" "Secret" $namespace $memberName }}
{{- $admin := lookup "v1" "Secret" $namespace $adminName }}
{{- $settings := printf "clusterDomain=%s hosts={%s}" .Values.credentials.clusterDomain (join "," .Values.credentials.hosts) }}
{{- $original := dig "metadata" "annotations" "raftd/hosts" $settings $member }}
{{- if ne $settings $original }}
{{- fail (printf "the chart never changes its certificate, which was created with %s. Keep those values, and replace cert.pem in the Secret %s: see raftd-containers(7)" $original $memberName) }}
{{- end }}
{{- if not (and $member $admin) }}

{{- $ca := dict }}
{{- with lookup "v1" "Secret" $namespace $caName }}
{{- $ca = buildCustomCert (index .data "tls.crt") (index .data "tls.key") }}
{{- else }}
{{- if or $member $admin }}
{{- fail (printf "the Secret %s is missing, and cannot be created without the CA in the Secret %s: restore either, or delete %s to replace all credentials" (ternary $memberName $adminName (empty $member)) $caName (ternary $adminName $memberName (empty $member))) }}
{{- end }}

{{/* Without a connection, every lookup finds nothing. The second lookup needs more permissions, and
     is for a namespace that Helm has yet to create. */}}
{{- if not (or .Values.credentials.offline (lookup "v1" "ServiceAccount" $namespace "default")) }}
{{- if not (lookup "v1" "Namespace" "" "kube-system") }}
{{- fail "Helm cannot look for existing credentials, and would replace them in every run. For Argo CD, set credentials.source to existing or cert-manager. For a preview, use --dry-run=server, or set credentials.offline=true." }}
{{- end }}
{{- end }}
{{- $ca = genCAWithKey (print $name " CA") $days (genPrivateKey "ecdsa") }}
{{- include "raftd.secret" (dict "root" $ "name" $caName "order" 0 "type" "kubernetes.io/tls" "files" (dict "tls.crt" $ca.Cert "tls.key" $ca.Key)) }}
{{- end }}

{{- if not $member }}
{{- $hosts := list "localhost" $name (print $name "." $namespace) }}
{{- $addresses := list "127.0.0.1" "::1" }}
{{- range .Values.credentials.hosts }}
{{- if regexMatch "^[0-9.]+$|:" . }}{{ $addresses = append $addresses . }}{{ else }}{{ $hosts = append $hosts . }}{{ end }}
{{- end }}
{{- range list (printf "%s.%s.svc" $name $namespace) (printf "*.%s-members.%s.svc" $name $namespace) }}
{{- $hosts = concat $hosts (list . (print . "." $.Values.credentials.clusterDomain)) }}
{{- end }}
{{/* Helm's certificates are also valid for clients, so the common name must not be that of a user. */}}
{{- $cert := genSignedCertWithKey (print $name " member") $addresses $hosts $days $ca (genPrivateKey "ecdsa") }}
{{- $files := dict "ca.pem" $ca.Cert "cert.pem" (print $cert.Cert $cert.Key) "secret" (print (randBytes 32 | sha256sum) "\n") "users" "admin admin\n" }}
{{- include "raftd.secret" (dict "root" $ "name" $memberName "order" 1 "hosts" $settings "files" $files) }}
{{- end }}

{{- if not $admin }}
{{- $cert := genSignedCertWithKey "admin" nil nil $days $ca (genPrivateKey "ecdsa") }}
{{- include "raftd.secret" (dict "root" $ "name" $adminName "order" 1 "files" (dict "ca.pem" $ca.Cert "cert.pem" (print $cert.Cert $cert.Key))) }}
{{- end }}

{{- end }}
{{- end }}
