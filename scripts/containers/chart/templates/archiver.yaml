{{- if and .Values.archiver.enabled (not .Values.restorePod) }}
{{- $name := print (include "raftd.name" .) "-archiver" }}
{{- $labels := dict "app.kubernetes.io/name" $name }}
{{- $archiver := .Values.archiver }}
{{- $upload := $archiver.upload }}
{{- $tag := include "raftd.tag" . }}
{{- if $upload.remote }}{{ $tag = $upload.imageTag | default (print $tag "-offsite") }}{{ end -}}
# A StatefulSet keeps the archiver's volume, and the host name by which the members know it.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "raftd.metadata" (list $ $name $labels) | nindent 2 }}
spec:
  serviceName: {{ $name }}
  replicas: 1
  # With the default policy, no upgrade could replace a pod that fails to start.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}}
  template:
    metadata:
      {{- include "raftd.podMetadata" (list $ $name) | nindent 6 }}
    spec:
      {{- include "raftd.pod" . | nindent 6 }}
      {{- with include "raftd.placement" $archiver }}{{ trim . | nindent 6 }}{{ end }}
      {{- with $archiver.serviceAccountName | default (include "raftd.serviceAccount" .) }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      {{- with $archiver.initContainers }}
      initContainers:
        {{- toYaml . | nindent 8 }}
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
            {{- with $archiver.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- with $archiver.extraEnvFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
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
            {{- with $archiver.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
        {{- with $archiver.extraContainers }}{{ toYaml . | nindent 8 }}{{ end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- include "raftd.adminVolume" . | nindent 8 }}
        {{- if $upload.remote }}
        - name: offsite
          secret:
            secretName: {{ $upload.secret | default (print (include "raftd.name" .) "-offsite") }}
            defaultMode: 288
            items: [{key: recipients, path: recipients}, {key: rclone.conf, path: rclone.conf}]
        {{- end }}
        {{- with $archiver.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - metadata:
        name: archive
      spec:
        {{- include "raftd.claim" $archiver.volume | nindent 8 }}
{{- end }}
