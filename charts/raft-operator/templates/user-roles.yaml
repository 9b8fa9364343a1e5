{{- /* Kubernetes adds view to edit, and edit to admin, so each role has only its own permissions. No role can write a status. */ -}}
{{- if (.Values.rbac | default dict).aggregate }}
{{- $clusters := list "raftclusters" "raftclusters/scale" "raftbackups" "raftbackupschedules" "raftbackupstores" "raftquotas" }}
{{- $access := list "raftusers" "raftroles" "raftrollbacks" }}
{{- $write := list "create" "update" "patch" "delete" "deletecollection" }}
{{- $roles := dict
  "view" (dict "resources" (concat $clusters $access) "verbs" (list "get" "list" "watch"))
  "edit" (dict "resources" $clusters "verbs" $write)
  "admin" (dict "resources" $access "verbs" $write) }}
{{- range $role, $rule := $roles }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $.Release.Namespace }}-{{ include "raft-operator.name" $ }}-{{ $role }}
  labels:
    {{- include "raft-operator.labels" $ | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-{{ $role }}: "true"
rules:
- apiGroups: [raft.io]
  resources: {{ toJson $rule.resources }}
  verbs: {{ toJson $rule.verbs }}
{{- end }}
{{- end }}
