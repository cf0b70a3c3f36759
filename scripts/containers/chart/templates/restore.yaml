{{- if .Values.restorePod }}
{{- $name := include "raftd.name" . }}
{{- $pod := print $name "-restore" }}
{{- range $volume := list "data" "backups" }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- include "raftd.metadata" (list $ (printf "%s-%s-0" $volume $name)) | nindent 2 }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  {{- include "raftd.claim" (get $.Values.volumes $volume) | nindent 2 }}
{{- end }}
---
apiVersion: v1
kind: Pod
metadata:
  {{- include "raftd.metadata" (list $ $pod (dict "app.kubernetes.io/name" $pod)) | nindent 2 }}
spec:
  {{- include "raftd.pod" . | nindent 2 }}
  {{- with include "raftd.placement" .Values }}{{ trim . | nindent 2 }}{{ end }}
  {{- /* An account that the chart creates does not exist while the release is uninstalled. */}}
  {{- if and .Values.serviceAccount.name (not .Values.serviceAccount.create) }}
  serviceAccountName: {{ quote .Values.serviceAccount.name }}
  {{- end }}
  containers:
    - name: raftd
      image: {{ .Values.image.repository }}:{{ include "raftd.tag" . }}
      # The image has no sleep command. An empty server on loopback keeps the pod running.
      env:
        - {name: RAFTD_DATADIR, value: /idle}
      resources:
        {{- toYaml .Values.resources | nindent 8 }}
      {{- include "raftd.container" . | nindent 6 }}
      volumeMounts:
        - {name: data, mountPath: /var/lib/raftd}
        - {name: backups, mountPath: /var/backups/raftd, readOnly: true}
        - {name: idle, mountPath: /idle}
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: data-{{ $name }}-0}}
    - {name: backups, persistentVolumeClaim: {claimName: backups-{{ $name }}-0}}
    - {name: idle, emptyDir: {}}
{{- end }}
