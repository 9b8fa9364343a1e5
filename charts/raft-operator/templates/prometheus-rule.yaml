{{- if include "raft-operator.monitors" (list . .Values.monitoring.prometheusRule "monitoring.coreos.com/v1/PrometheusRule") }}
{{- $of := printf "namespace=%q" .Release.Namespace }}
{{- $runbooks := include "raft-operator.runbooks" . }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "raft-operator.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "raft-operator.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
  - name: {{ .Release.Namespace }}/{{ include "raft-operator.name" . }}
    rules:
    - alert: RaftOperatorDown
      expr: (sum(raft_operator_leading{ {{- $of -}} }) or vector(0)) + (sum(raft_operator_standing_by{ {{- $of -}} }) or vector(0)) < {{ len ((include "raft-operator.namespaces" . | fromJsonArray) | default (list "")) }}
      for: 10m
      labels: {severity: critical, namespace: {{ .Release.Namespace }}}
      annotations:
        summary: The raft-operator in namespace {{ .Release.Namespace }} is down.
        description: No replica has held {{ if (include "raft-operator.namespaces" . | fromJsonArray) }}one of the leases{{ else }}the lease{{ end }} for ten minutes. All clusters continue to run, but failed members are not replaced.
        runbook_url: {{ $runbooks }}/RaftOperatorDown.md
    - alert: RaftReconcileFailing
      expr: |-
        sum by (namespace) (rate(raft_operator_reconciliations_total{ {{- $of }}, result="failure"}[10m]))
          / sum by (namespace) (rate(raft_operator_reconciliations_total{ {{- $of -}} }[10m])) > 0.5
      for: 15m
      labels: {severity: warning}
      annotations:
        summary: Most raft-operator reconciliations in namespace {{ .Release.Namespace }} are failing.
        description: '{{ `{{ $value | humanizePercentage }}` }} of the reconciliations have failed in the last ten minutes. Cluster changes are delayed.'
        runbook_url: {{ $runbooks }}/RaftReconcileFailing.md
{{- end }}
