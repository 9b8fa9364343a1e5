{{/* Names, labels and conditions that several templates use. */}}

{{- define "raft-operator.name" -}}
{{ .Release.Name | trunc 52 | trimAll "-." }}
{{- end }}

{{- define "raft-operator.account" -}}
{{ .Values.serviceAccount.name | default (include "raft-operator.name" .) }}
{{- end }}

{{- /* The watched namespaces as a JSON array, which is empty for all namespaces. */}}
{{- define "raft-operator.namespaces" -}}
{{ append (.Values.watchNamespaces | default list) .Values.watchNamespace | compact | uniq | toJson }}
{{- end }}

{{- define "raft-operator.selector" -}}
app.kubernetes.io/name: raft-operator
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- /* The version in image tags and git tags, which have no build metadata. */}}
{{- define "raft-operator.version" -}}
{{ .Chart.AppVersion | splitList "+" | first }}
{{- end }}

{{- /* Turns a text with a version into a valid label value. Flux appends +DIGEST to the chart's version. */}}
{{- define "raft-operator.label-value" -}}
{{ . | replace "+" "_" | trunc 63 | trimAll "-_." | quote }}
{{- end }}

{{- define "raft-operator.labels" -}}
{{ include "raft-operator.selector" . }}
app.kubernetes.io/version: {{ include "raft-operator.label-value" .Chart.AppVersion }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
app.kubernetes.io/component: operator
helm.sh/chart: {{ include "raft-operator.label-value" (printf "%s-%s" .Chart.Name .Chart.Version) }}
{{- end }}

{{/*
Takes (list CONTEXT NAME). Renders "true" if this release manages this CRD. A CRD that was applied by kubectl or by another release is
left alone, because Helm rejects an installation with objects that it does not own.
*/}}
{{- define "raft-operator.manages-definition" -}}
{{- $name := index . 1 }}
{{- with index . 0 }}
{{- if .Values.crds.install }}
{{- $existing := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" $name | default dict }}
{{- $labels := dig "metadata" "labels" dict $existing }}
{{- $annotations := dig "metadata" "annotations" dict $existing }}
{{- $owned := and
  (eq (get $labels "app.kubernetes.io/managed-by") "Helm")
  (eq (get $annotations "meta.helm.sh/release-name") .Release.Name)
  (eq (get $annotations "meta.helm.sh/release-namespace") .Release.Namespace) }}
{{- if or (not $existing) $owned }}true{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Takes (list CONTEXT VALUE TYPE). Renders "true" if VALUE is true, or if it is auto and the API server serves TYPE. */}}
{{- define "raft-operator.monitors" -}}
{{- $value := index . 1 | toString }}
{{- if or (eq $value "true") (and (eq $value "auto") ((index . 0).Capabilities.APIVersions.Has (index . 2))) }}true{{ end }}
{{- end }}

{{- /* The runbook base URL. For published charts, it defaults to the source repository in the chart's home field. */}}
{{- define "raft-operator.runbooks" -}}
{{- $folder := "docs/runbooks" }}
{{- if .Chart.Home }}{{ $folder = printf "%s/blob/v%s/%s" .Chart.Home (include "raft-operator.version" .) $folder }}{{ end }}
{{- .Values.monitoring.runbookUrl | default $folder | trimSuffix "/" }}
{{- end }}
