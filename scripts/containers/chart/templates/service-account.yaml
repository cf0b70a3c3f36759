{{- if and .Values.serviceAccount.create (not .Values.restorePod) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "raftd.metadata" (list $ (include "raftd.serviceAccount" .)) | nindent 2 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
