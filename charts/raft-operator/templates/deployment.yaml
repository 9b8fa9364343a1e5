{{- $version := include "raft-operator.version" . }}
{{- /* An operator watches either one namespace or all namespaces, so each watched namespace gets its own Deployment and lease. */ -}}
{{- range $namespace := (include "raft-operator.namespaces" . | fromJsonArray) | default (list "") }}
{{- with $ }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "raft-operator.name" . }}{{ with $namespace }}-{{ . }}{{ end }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "raft-operator.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels:
      {{- include "raft-operator.selector" . | nindent 6 }}
      {{- with $namespace }}
      raft.io/watched-namespace: {{ . }}
      {{- end }}
  template:
    metadata:
      labels:
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- include "raft-operator.labels" . | nindent 8 }}
        {{- with $namespace }}
        raft.io/watched-namespace: {{ . }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "raft-operator.account" . }}
      terminationGracePeriodSeconds: 30
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        {{- range $field, $id := .Values.securityContext }}
        {{- if not (kindIs "invalid" $id) }}
        {{ $field }}: {{ int64 $id }}
        {{- end }}
        {{- end }}
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: operator
        image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default $version }}"
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        args:
        - --leader-election={{ .Values.leaderElection }}
        - --lease-namespace={{ $namespace | default "$(POD_NAMESPACE)" }}
        - --identity=$(POD_NAME)
        - --resync={{ .Values.resync }}
        - --parallel={{ .Values.parallel }}
        - --max-rolling-clusters={{ .Values.maxRollingClusters }}
        {{- if .Values.backups.enabled }}
        - --agent-image={{ .Values.backups.agentImage.repository }}:{{ .Values.backups.agentImage.tag | default $version }}
        - --agent-image-pull-policy={{ .Values.image.pullPolicy }}
        {{- end }}
        - --log-level={{ .Values.log.level }}
        - --log-json={{ .Values.log.json }}
        - --listen=http://[::]:8080
        {{- with $namespace }}
        - --namespace={{ . }}
        {{- end }}
        env:
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        - name: POD_NAMESPACE
          valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
        ports:
        - {name: http, containerPort: 8080}
        startupProbe:
          httpGet: {path: /livez, port: http}
          periodSeconds: 1
          failureThreshold: 60
        livenessProbe:
          httpGet: {path: /livez, port: http}
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        readinessProbe:
          httpGet: {path: /readyz, port: http}
          periodSeconds: 5
          timeoutSeconds: 5
        resources: {{- toYaml .Values.resources | nindent 10 }}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      tolerations:
        {{- $tolerated := list }}
        {{- range .Values.tolerations }}
        {{- $tolerated = append $tolerated .key }}
        - {{ toJson . }}
        {{- end }}
        {{- /* By default, a pod stays on a dead node for five minutes. The first toleration that matches applies. */}}
        {{- range list "node.kubernetes.io/not-ready" "node.kubernetes.io/unreachable" }}
        {{- if not (has . $tolerated) }}
        - {key: {{ . }}, operator: Exists, effect: NoExecute, tolerationSeconds: 1}
        {{- end }}
        {{- end }}
      affinity:
        {{- if .Values.affinity }}
        {{- toYaml .Values.affinity | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 1
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  {{- include "raft-operator.selector" . | nindent 18 }}
                  {{- with $namespace }}
                  raft.io/watched-namespace: {{ . }}
                  {{- end }}
        {{- end }}
{{- end }}
{{- end }}
