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
{{- fail "certManager.peerIssuerRef needs a CA of its own, because a certificate of that CA can get full access on the peer port" }}
{{- end }}
{{- $key := merge (deepCopy ($settings.privateKey | default dict)) (dict "algorithm" "ECDSA" "encoding" "PKCS8" "rotationPolicy" "Always") }}
{{- $sizes := dict "ECDSA" 256 "RSA" 2048 }}
{{- if not (hasKey $sizes $key.algorithm) }}{{ fail "certManager.privateKey.algorithm must be ECDSA or RSA" }}{{ end }}
{{- $_ := set $key "size" ($key.size | default (get $sizes $key.algorithm) | int) }}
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
  commonName: {{ include "raft-cluster.common-name" (list $ $use) | quote }}
  privateKey: {{- toYaml $key | nindent 4 }}
  {{- with $settings.duration }}
  duration: {{ . | quote }}
  {{- end }}
  {{- toYaml $spec | nindent 2 }}
{{- end }}
{{- end }}
