{{- /*
The minimum permissions that the operator needs. A test compares them with the controller's RBAC attributes.
If watchNamespaces is set, they are limited to those namespaces.
*/ -}}
{{- range (include "raft-operator.namespaces" . | fromJsonArray) }}
{{- /* Fail on a missing namespace before Helm creates any objects. Skip the check offline, where even "default" is not found. */ -}}
{{- if and (ne . $.Release.Namespace) (lookup "v1" "Namespace" "" "default") (not (lookup "v1" "Namespace" "" .)) }}
{{- fail (printf "watchNamespaces: namespace %q does not exist" .) }}
{{- end }}
{{- end }}
{{- define "raft-operator.rules" }}
- apiGroups: [raft.io]
  resources: [raftclusters]
  verbs: [get, list, watch, patch]
- apiGroups: [raft.io]
  resources: [raftclusters/status]
  verbs: [patch]
- apiGroups: [raft.io]
  resources: [raftclusters/finalizers]
  verbs: [update]
- apiGroups: [raft.io]
  resources: [raftusers]
  verbs: [list, watch, patch]
- apiGroups: [raft.io]
  resources: [raftroles, raftquotas]
  verbs: [list, watch]
- apiGroups: [raft.io]
  resources: [raftusers/status, raftroles/status, raftquotas/status]
  verbs: [patch]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, create, update, delete]
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [services, serviceaccounts]
  # OpenShift permits a change of owner references only with the verb delete. The same applies to Secrets.
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, list, watch, create, update, patch, delete]
- apiGroups: [""]
  resources: [pods]
  # The operator creates pods only as a dry run, before it restarts a member. It annotates those with local volumes.
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get, list, watch, patch, delete]
- apiGroups: [""]
  resources: [events]
  verbs: [get, list, create, update, patch]
{{- if .Values.backups.enabled }}
- apiGroups: [raft.io]
  resources: [raftbackupstores, raftrollbacks]
  verbs: [get, list, watch, patch]
- apiGroups: [raft.io]
  resources: [raftbackups]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [raft.io]
  resources: [raftbackupschedules]
  verbs: [get, list, watch]
- apiGroups: [raft.io]
  resources: [raftbackupstores/status, raftbackups/status, raftbackupschedules/status, raftrollbacks/status]
  verbs: [patch]
- apiGroups: [batch]
  resources: [jobs]
  verbs: [get, list, watch, create, delete]
- apiGroups: [apps]
  resources: [deployments]
  verbs: [get, list, watch, create, patch, delete]
{{- end }}
{{- end }}
{{- define "raft-operator.cluster-rules" }}
- apiGroups: [""]
  resources: [nodes]
  verbs: [get, list]
- apiGroups: [storage.k8s.io]
  resources: [storageclasses]
  verbs: [get]
- apiGroups: [""]
  resources: [persistentvolumes]
  verbs: [get, list, patch]
# The lease by which installations find each other.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [raft-operator-all-namespaces]
  verbs: [get{{ if not (include "raft-operator.namespaces" . | fromJsonArray) }}, create, update{{ end }}]
{{- end }}
{{- $name := printf "%s-%s" .Release.Namespace (include "raft-operator.name" .) }}
{{- $subjects := list (dict "kind" "ServiceAccount" "name" (include "raft-operator.account" .) "namespace" .Release.Namespace) }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels: {{- include "raft-operator.labels" . | nindent 4 }}
rules:
{{- include "raft-operator.cluster-rules" . }}
{{- if not (include "raft-operator.namespaces" . | fromJsonArray) }}
{{- include "raft-operator.rules" . }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels: {{- include "raft-operator.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }}}
subjects: {{- toYaml $subjects | nindent 2 }}
{{- range (include "raft-operator.namespaces" . | fromJsonArray) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ . }}
  labels: {{- include "raft-operator.labels" $ | nindent 4 }}
rules:
{{- include "raft-operator.rules" $ }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ . }}
  labels: {{- include "raft-operator.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects: {{- toYaml $subjects | nindent 2 }}
{{- end }}
{{- range (include "raft-operator.namespaces" . | fromJsonArray) | default (list .Release.Namespace) }}
---
# The lease for leader election.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-lease
  namespace: {{ . }}
  labels: {{- include "raft-operator.labels" $ | nindent 4 }}
rules:
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [create]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [raft-operator]
  verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-lease
  namespace: {{ . }}
  labels: {{- include "raft-operator.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-lease}
subjects: {{- toYaml $subjects | nindent 2 }}
{{- end }}
