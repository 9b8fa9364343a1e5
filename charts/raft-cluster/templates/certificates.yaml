{{- if (.Values.certManager | default dict).enabled }}
{{- $settings := .Values.certManager }}
{{- if not .Values.tls.enabled }}{{ fail "certManager.enabled requires tls.enabled" }}{{ end }}
{{- if not (and ($settings.issuerRef | default dict).name ($settings.peerIssuerRef | default dict).name) }}
{{- fail "certManager.enabled requires certManager.issuerRef.name and certManager.peerIssuerRef.name" }}
{{- end }}
{{- $defaults := dict "kind" "Issuer" "group" "cert-manager.io" }}
{{- $issuer := merge (deepCopy $settings.issuerRef) $defaults }}
{{- $peerIssuer := merge (deepCopy $settings.peerIssuerRef) $defaults }}
{{- if deepEqual $issuer $peerIssuer }}
{{- fail "certManager.peerIssuerRef needs a CA of its own, because every certificate of that CA has full access on the peer port" }}
{{- end }}
{{- $name := include "raft-cluster.name" . }}
{{- $tls := include "raft-cluster.tls" . | fromYaml }}
{{- $peers := printf "%s-peers.%s.svc" $name .Release.Namespace }}
{{- $client := printf "%s-client.%s" $name .Release.Namespace }}
{{- $peerNames := list (printf "*.%s" $peers) (printf "*.%s.cluster.local" $peers) $peers }}
{{- $names := concat $peerNames (list (printf "%s-client" $name) $client (printf "%s.svc" $client) (printf "%s.svc.cluster.local" $client) "localhost") }}
{{- $addresses := list "127.0.0.1" "::1" }}
{{- range concat ((.Values.clientService | default dict).externalNames | default list) ($tls.extraSubjectNames | default list) }}
{{- if regexMatch "^[0-9.]+$|:" . }}{{ $addresses = append $addresses . }}{{ else }}{{ $names = append $names . }}{{ end }}
{{- end }}
{{- $certificates := dict
  "server" (dict "issuerRef" $issuer "usages" (list "digital signature" "server auth") "dnsNames" (uniq $names) "ipAddresses" (uniq $addresses))
  "peer" (dict "issuerRef" $peerIssuer "usages" (list "digital signature" "server auth" "client auth") "dnsNames" $peerNames)
  "operator" (dict "issuerRef" $issuer "usages" (list "digital signature" "client auth")) }}
{{- range $use, $spec := $certificates }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-{{ $use }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "raft-cluster.labels" $ | nindent 4 }}
spec:
  secretName: {{ get $tls (printf "%sSecretName" $use) | quote }}
  {{- /* For the operator, this is the name of its user. It equals the name that the operator would issue, so a cluster can switch. */}}
  commonName: {{ printf "%s-%s-tls.%s" $name ($use | replace "operator" "client") $.Release.Namespace | trunc 64 | quote }}
  privateKey: {algorithm: ECDSA, size: 256, encoding: PKCS8, rotationPolicy: Always}
  {{- with $settings.duration }}
  duration: {{ . | quote }}
  {{- end }}
  {{- toYaml $spec | nindent 2 }}
{{- end }}
{{- end }}
