{{- /* int64 prevents scientific notation: Helm parses numbers as floating point and would render 8589934592 as 8.589934592e+09. */ -}}
apiVersion: raft.io/v1alpha1
kind: RaftCluster
metadata:
  name: {{ include "raft-cluster.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "raft-cluster.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  image: {{ .Values.image | quote }}
  version: {{ .Values.version | default (include "raft-cluster.version" .) | quote }}
  imagePullPolicy: {{ .Values.imagePullPolicy }}
  paused: {{ .Values.paused }}
  {{- if .Values.hibernated }}
  hibernated: true
  {{- end }}
  storage: {{- toYaml .Values.storage | nindent 4 }}
  tls: {{- include "raft-cluster.tls" . | nindent 4 }}
  disruptionBudget: {{- toYaml .Values.disruptionBudget | nindent 4 }}
  updates: {{- toYaml .Values.updates | nindent 4 }}
  recovery: {{- toYaml .Values.recovery | nindent 4 }}
  {{- with .Values.bootstrap }}
  bootstrap: {{ toJson . }}
  {{- end }}
  {{- with $options := include "raft-cluster.server-options" . | fromYaml }}
  serverOptions:
    {{- range $option := list "heartbeatIntervalMilliseconds" "electionTimeoutMilliseconds" "snapshotCount" "quotaBackendBytes" }}
    {{- if hasKey $options $option }}
    {{ $option }}: {{ index $options $option | int64 }}
    {{- end }}
    {{- end }}
    {{- with .logLevel }}
    logLevel: {{ . }}
    {{- end }}
    {{- with .extraFlags }}
    extraFlags: {{ toJson . }}
    {{- end }}
  {{- end }}
  {{- range $field := list "auth" "networkPolicy" "compaction" "audit" "tracing" "imagePullSecrets" "resources" "placement" "clientService" "podLabels" "podAnnotations" "podSpec" "agentPod" }}
  {{- with index $.Values $field }}
  {{ $field }}: {{ toJson . }}
  {{- end }}
  {{- end }}
  {{- $ids := dict }}
  {{- range $field, $id := .Values.securityContext }}
  {{- if kindIs "map" $id }}{{ $_ := set $ids $field $id }}
  {{- else if not (kindIs "invalid" $id) }}{{ $_ := set $ids $field (int64 $id) }}{{ end }}
  {{- end }}
  {{- /* An empty object lets the platform, such as OpenShift, choose the IDs. */}}
  securityContext: {{ toJson $ids }}
  {{- with .Values.restartAt }}
  restartAt: {{ . | quote }}
  {{- end }}
  {{- with .Values.priorityClassName }}
  priorityClassName: {{ . }}
  {{- end }}
