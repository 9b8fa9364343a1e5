# Service Binding controllers aggregate the roles with this label. They read the name of a user's Secret from its status.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ .Release.Namespace }}-{{ include "raft-operator.name" . }}-service-binding
  labels:
    servicebinding.io/controller: "true"
    {{- include "raft-operator.labels" . | nindent 4 }}
rules:
- apiGroups: [raft.io]
  resources: [raftusers]
  verbs: [get, list, watch]
