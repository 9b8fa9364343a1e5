{{- if .Values.backups.enabled }}
{{- $name := include "raft-cluster.name" . }}
{{- if eq (empty .Values.backups.store) (empty .Values.backups.storeRef) }}
{{- fail "backups.enabled requires either backups.store or backups.storeRef" }}
{{- end }}
{{- with .Values.backups.store }}
apiVersion: raft.io/v1alpha1
kind: RaftBackupStore
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "raft-cluster.labels" $ | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
spec: {{- toYaml . | nindent 2 }}
---
{{- end }}
apiVersion: raft.io/v1alpha1
kind: RaftBackupSchedule
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "raft-cluster.labels" . | nindent 4 }}
spec:
  clusterRef: {name: {{ $name | quote }}}
  storeRef: {{ .Values.backups.storeRef | default (dict "name" $name) | toJson }}
  {{- omit .Values.backups "enabled" "store" "storeRef" | toYaml | nindent 2 }}
{{- end }}
