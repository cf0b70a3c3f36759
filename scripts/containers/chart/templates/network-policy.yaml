{{- if and .Values.networkPolicy.enabled (not .Values.restorePod) }}
{{- $name := include "raftd.name" . }}
{{- $members := printf "{matchLabels: {app.kubernetes.io/name: %s}}" $name -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "raftd.metadata" (list $ $name) | nindent 2 }}
spec:
  podSelector: {{ $members }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 14001}]
      from:
        - podSelector: {{ $members }}
    - ports: [{port: 4001}]
      from:
        - podSelector: {{ $members }}
        - podSelector: {matchLabels: {app.kubernetes.io/name: {{ $name }}-archiver}}
        {{- with .Values.networkPolicy.clients }}{{ toYaml . | nindent 8 }}{{ end }}
    {{- /* A rule with an empty list would admit everyone. */}}
    {{- if and .Values.monitoring.serviceMonitor .Values.networkPolicy.scrapers }}
    - ports: [{port: 4002}]
      from:
        {{- toYaml .Values.networkPolicy.scrapers | nindent 8 }}
    {{- end }}
{{- end }}
