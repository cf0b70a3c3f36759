{{- if not .Values.restorePod }}
{{- $name := include "raftd.name" . }}
{{- if .Values.monitoring.serviceMonitor }}
---
# Only the headless Service has this port. It also lists the members that are not ready.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "raftd.metadata" (list $ $name .Values.monitoring.labels) | nindent 2 }}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}}
  endpoints:
    - port: metrics
      interval: {{ .Values.monitoring.interval }}
      # The alert rules count the voters of each job, and a pod's address changes with each restart.
      relabelings:
        - {action: replace, targetLabel: job, replacement: raftd/{{ .Release.Namespace }}/{{ $name }}}
        - action: replace
          targetLabel: instance
          sourceLabels: [__meta_kubernetes_pod_name, __meta_kubernetes_namespace]
          separator: .
{{- end }}
{{- if .Values.monitoring.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "raftd.metadata" (list $ $name .Values.monitoring.labels) | nindent 2 }}
spec:
  {{- .Files.Get "raftd.rules.yml" | replace `"raftd(-etcd)?"` `"raftd(-etcd|/.+)?"` | trim | nindent 2 }}
{{- end }}
{{- end }}
