{{- if include "raft-operator.monitors" (list . .Values.monitoring.serviceMonitor "monitoring.coreos.com/v1/ServiceMonitor") }}
{{- if .Values.metrics.service }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "raft-operator.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "raft-operator.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels: {{- include "raft-operator.selector" . | nindent 6 }}
  endpoints:
  - port: http
    interval: {{ .Values.monitoring.interval }}
    # Keep the exported `namespace` label, which refers to the RaftCluster's namespace rather than the operator's.
    honorLabels: true
{{- else if eq (toString .Values.monitoring.serviceMonitor) "true" }}
{{- fail "monitoring.serviceMonitor requires metrics.service" }}
{{- end }}
{{- end }}
