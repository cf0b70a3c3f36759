{{- if and .Values.archiver.enabled (not .Values.restorePod) }}
{{- $name := include "raftd.name" . }}
{{- $labels := printf "{app.kubernetes.io/name: %s-archiver}" $name }}
{{- $archiver := .Values.archiver }}
{{- $upload := $archiver.upload }}
{{- $tag := include "raftd.tag" . }}
{{- if $upload.remote }}{{ $tag = $upload.imageTag | default (print $tag "-offsite") }}{{ end -}}
# A StatefulSet keeps the archiver's volume, and the host name by which the members know it.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}-archiver
  labels: {{ $labels }}
spec:
  serviceName: {{ $name }}-archiver
  replicas: 1
  # With the default policy, no upgrade could replace a pod that fails to start.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels:
        {{- toYaml (merge (dict "app.kubernetes.io/name" (print $name "-archiver")) .Values.podLabels) | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "raftd.pod" . | nindent 6 }}
      {{- with include "raftd.placement" $archiver }}{{ trim . | nindent 6 }}{{ end }}
      {{- with $archiver.serviceAccountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      containers:
        - name: archiver
          image: {{ .Values.image.repository }}:{{ $tag }}
          command: [raftctl, archive, /var/lib/raftd-archive]
          args:
            - -keep={{ $archiver.keep }}
            - -every={{ $archiver.every }}
            {{- if $upload.remote }}
            - -command=/usr/bin/raftd-offsite
            {{- end }}
          env:
            {{- include "raftd.domainEnv" . | nindent 12 }}
            - name: RAFTCTL_SERVERS
              value: {{ include "raftd.servers" . }}
            {{- include "raftd.adminEnv" . | nindent 12 }}
            {{- with $upload.remote }}
            - {name: OFFSITE_REMOTE, value: {{ quote . }}}
            {{- end }}
          resources:
            {{- toYaml $archiver.resources | nindent 12 }}
          {{- include "raftd.container" . | nindent 10 }}
          volumeMounts:
            - {name: archive, mountPath: /var/lib/raftd-archive}
            - {name: tmp, mountPath: /var/tmp}
            - {name: admin, mountPath: /etc/raftctl, readOnly: true}
            {{- if $upload.remote }}
            - {name: offsite, mountPath: /etc/raftd, readOnly: true}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- include "raftd.adminVolume" . | nindent 8 }}
        {{- if $upload.remote }}
        - name: offsite
          secret:
            secretName: {{ $upload.secret | default (print $name "-offsite") }}
            defaultMode: 288
            items: [{key: recipients, path: recipients}, {key: rclone.conf, path: rclone.conf}]
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: archive
      spec:
        {{- include "raftd.claim" $archiver.volume | nindent 8 }}
{{- end }}
