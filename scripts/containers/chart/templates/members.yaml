{{- if not .Values.restorePod }}
{{- $name := include "raftd.name" . }}
{{- $labels := printf "{app.kubernetes.io/name: %s}" $name }}
{{- $certManager := eq .Values.credentials.source "cert-manager" }}
{{- $options := dict "rejoin" true "join-timeout" "10m" }}
{{- if .Values.archiver.enabled }}{{ $_ := set $options "expect-archive" true }}{{ end }}
{{- if .Values.monitoring.serviceMonitor }}{{ $_ := set $options "metrics" "*:4002" }}{{ end }}
{{- /* Clients outside Kubernetes cannot follow a redirect to the leader's pod. */}}
{{- if ne .Values.service.type "ClusterIP" }}{{ $_ := set $options "forward" true }}{{ end }}
{{- range $option, $value := .Values.options }}{{ $_ := set $options $option $value }}{{ end }}
{{- /* A variable must not occur twice, so extraEnv replaces an option. */}}
{{- range .Values.extraEnv }}
{{- if hasPrefix "RAFTD_" .name }}{{ $_ := unset $options (trimPrefix "RAFTD_" .name | lower | replace "_" "-") }}{{ end }}
{{- end }}
{{- /* raftd refuses -rejoin without other members. */}}
{{- if eq (int .Values.replicas) 1 }}{{ $_ := unset $options "rejoin" }}{{ end -}}
# The Service for clients, which routes to the members that are ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "raftd.metadata" (list $ $name) | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{ $labels }}
  ports:
    - {name: client, port: 4001}
---
# A DNS name for each member. Members must find each other by these names before they become ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "raftd.metadata" (list $ (print $name "-members")) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ $labels }}
  ports:
    - {name: client, port: 4001}
    - {name: peer, port: 14001}
    {{- if .Values.monitoring.serviceMonitor }}
    - {name: metrics, port: 4002}
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "raftd.metadata" (list $ $name) | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ $labels }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "raftd.metadata" (list $ $name) | nindent 2 }}
spec:
  serviceName: {{ $name }}-members
  replicas: {{ .Values.replicas }} # RAFTD_CLUSTER lists all replicas
  # A single pod never becomes ready, so the pods must start in parallel.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      {{- include "raftd.podMetadata" (list $ $name) | nindent 6 }}
    spec:
      {{- include "raftd.pod" . | nindent 6 }}
      {{- with include "raftd.placement" .Values }}{{ trim . | nindent 6 }}{{ end }}
      {{- with include "raftd.serviceAccount" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      {{- if not .Values.affinity }}
      # Anti-affinity is only preferred, so that the members also run on a single node.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{ $labels }}
      {{- end }}
      {{- with .Values.initContainers }}
      initContainers:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: raftd
          image: {{ .Values.image.repository }}:{{ include "raftd.tag" . }}
          env:
            - name: RAFTD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- include "raftd.domainEnv" . | nindent 12 }}
            - {name: RAFTD_HOST, value: "$(RAFTD_NAME).$(DOMAIN)"}
            - name: RAFTD_CLUSTER
              value: {{ include "raftd.servers" . }}
            {{- range $option, $value := $options }}
            - {name: {{ include "raftd.variable" $option }}, value: {{ include "raftd.optionValue" $value }}}
            {{- end }}
            - {name: RAFTD_SECRET, value: /etc/raftd/secret}
            - {name: RAFTD_USERS, value: /etc/raftd/users}
            - {name: RAFTD_TLS_CERT, value: /etc/raftd/cert.pem}
            {{- if $certManager }}
            - {name: RAFTD_TLS_KEY, value: /etc/raftd/key.pem}
            {{- end }}
            - {name: RAFTD_TLS_CA, value: /etc/raftd/ca.pem}
            - {name: RAFTD_TLS_CLIENT_CA, value: /etc/raftd/ca.pem}
            - {name: RAFTD_BACKUP_DIR, value: /var/backups/raftd}
            # For kubectl exec {{ $name }}-0 -- raftctl status
            - {name: RAFTCTL_SERVERS, value: "$(RAFTD_CLUSTER)"}
            {{- include "raftd.adminEnv" . | nindent 12 }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- with .Values.extraEnvFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: client, containerPort: 4001}
            - {name: peer, containerPort: 14001}
            {{- if .Values.monitoring.serviceMonitor }}
            - {name: metrics, containerPort: 4002}
            {{- end }}
          startupProbe:
            httpGet: {path: /livez, port: client, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 150
          # Not /readyz: a restart does not help a member that lacks a majority.
          livenessProbe:
            httpGet: {path: /livez, port: client, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: client, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          {{- include "raftd.container" . | nindent 10 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/raftd}
            - {name: backups, mountPath: /var/backups/raftd}
            - {name: member, mountPath: /etc/raftd, readOnly: true}
            - {name: admin, mountPath: /etc/raftctl, readOnly: true}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
        {{- with .Values.extraContainers }}{{ toYaml . | nindent 8 }}{{ end }}
      # raftd rejects a world-readable secret or key. 288 is mode 0440.
      volumes:
        {{- if $certManager }}
        - name: member
          projected:
            defaultMode: 288
            sources:
              - secret:
                  name: {{ include "raftd.memberSecret" . }}
                  items: [{key: secret, path: secret}, {key: users, path: users}, {key: ca.pem, path: ca.pem}]
              - secret:
                  name: {{ include "raftd.tlsSecret" . }}
                  items: {{ include "raftd.tlsItems" . }}
        {{- else }}
        - {name: member, secret: {secretName: {{ include "raftd.memberSecret" . }}, defaultMode: 288}}
        {{- end }}
        {{- include "raftd.adminVolume" . | nindent 8 }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        {{- include "raftd.claim" .Values.volumes.data | nindent 8 }}
    # Up to 35 backups, each nearly as large as the store. Older backups are deleted if it fills up.
    - metadata:
        name: backups
      spec:
        {{- include "raftd.claim" .Values.volumes.backups | nindent 8 }}
{{- end }}
