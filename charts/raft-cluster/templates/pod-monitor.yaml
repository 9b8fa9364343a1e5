{{- if include "raft-cluster.monitors" (list . .Values.monitoring.podMonitor "monitoring.coreos.com/v1/PodMonitor") }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "raft-cluster.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "raft-cluster.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      raft.io/cluster: {{ include "raft-cluster.name" . }}
  podMetricsEndpoints:
  - port: metrics
    interval: {{ .Values.monitoring.interval }}
    relabelings:
    - targetLabel: job
      replacement: {{ .Values.monitoring.jobName }}
    # etcd's dashboards and alerts group by this label.
    - targetLabel: cluster
      replacement: {{ include "raft-cluster.name" . }}
{{- end }}
