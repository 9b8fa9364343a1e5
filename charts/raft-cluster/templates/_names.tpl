{{- define "raft-cluster.name" -}}
{{- $name := .Values.nameOverride | default .Release.Name -}}
{{- if gt (len $name) 40 }}{{ fail (printf "the name %s has more than 40 characters: set nameOverride" $name) }}{{ end -}}
{{- if not (regexMatch "^[a-z][^.]*$" $name) }}{{ fail (printf "the name %s must start with a letter and contain no dots: set nameOverride" $name) }}{{ end -}}
{{ $name }}
{{- end }}

{{- /* The version in image tags and git tags, which have no build metadata. */}}
{{- define "raft-cluster.version" -}}
{{ .Chart.AppVersion | splitList "+" | first }}
{{- end }}

{{- /* Turns a text with a version into a valid label value. Flux appends +DIGEST to the chart's version. */}}
{{- define "raft-cluster.label-value" -}}
{{ . | replace "+" "_" | trunc 63 | trimAll "-_." | quote }}
{{- end }}

{{- define "raft-cluster.labels" -}}
app.kubernetes.io/name: raft
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ include "raft-cluster.label-value" (printf "%s-%s" .Chart.Name .Chart.Version) }}
{{- end }}

{{- /* Takes (list CONTEXT VALUE TYPE). Renders "true" if VALUE is true, or if it is auto and the API server serves TYPE. */}}
{{- define "raft-cluster.monitors" -}}
{{- $value := index . 1 | toString }}
{{- if or (eq $value "true") (and (eq $value "auto") ((index . 0).Capabilities.APIVersions.Has (index . 2))) }}true{{ end }}
{{- end }}

{{- /* The runbook base URL. For published charts, it defaults to the source repository in the chart's home field. */}}
{{- define "raft-cluster.runbooks" -}}
{{- $folder := "docs/runbooks" }}
{{- if .Chart.Home }}{{ $folder = printf "%s/blob/v%s/%s" .Chart.Home (include "raft-cluster.version" .) $folder }}{{ end }}
{{- .Values.monitoring.runbookUrl | default $folder | trimSuffix "/" }}
{{- end }}

{{- /* The value of spec.tls. With cert-manager, the Secrets have default names, which differ from those that the operator issues. */}}
{{- define "raft-cluster.tls" -}}
{{- $tls := deepCopy .Values.tls }}
{{- if (.Values.certManager | default dict).enabled }}
{{- range $use := list "server" "peer" "operator" }}
{{- $field := printf "%sSecretName" $use }}
{{- $_ := set $tls $field (get $tls $field | default (printf "%s-%s-cert" (include "raft-cluster.name" $) $use)) }}
{{- end }}
{{- end }}
{{- toYaml $tls }}
{{- end }}

{{- /* Takes (list CONTEXT USE). It equals the name that the operator would issue, so the operator keeps its user after a switch. */}}
{{- define "raft-cluster.common-name" -}}
{{- $context := index . 0 -}}
{{ printf "%s-%s-tls.%s" (include "raft-cluster.name" $context) (index . 1 | replace "operator" "client") $context.Release.Namespace | trunc 64 }}
{{- end }}

{{- /* The value of spec.serverOptions. cert-manager writes the root to ca.crt, which the peers may share with the clients. */}}
{{- define "raft-cluster.server-options" -}}
{{- $options := deepCopy (.Values.serverOptions | default dict) }}
{{- $flags := $options.extraFlags | default dict }}
{{- if and (.Values.certManager | default dict).enabled (not (get $flags "peer-cert-allowed-cn")) (not (get $flags "peer-cert-allowed-hostname")) }}
{{- $_ := set $options "extraFlags" (set $flags "peer-cert-allowed-cn" (include "raft-cluster.common-name" (list . "peer"))) }}
{{- end }}
{{- toYaml $options }}
{{- end }}
