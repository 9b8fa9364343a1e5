{{- /*
The CustomResourceDefinitions are templates, because Helm never updates the files in a chart's crds/ directory.
An annotation prevents Helm from deleting the CRD, which would delete all RaftClusters.
Kubernetes versions before 1.25 get a variant without CEL rules, because Helm rejects fields that the server does not recognize.
*/ -}}
{{- $folder := ternary "files" "files/before-1.25" (semverCompare ">=1.25.0-0" .Capabilities.KubeVersion.Version) }}
{{- range $path, $_ := .Files.Glob (printf "%s/*.yaml" $folder) }}
{{- if include "raft-operator.manages-definition" (list $ (base $path | trimSuffix ".yaml")) }}
---
{{ $.Files.Get $path }}
{{- end }}
{{- end }}
