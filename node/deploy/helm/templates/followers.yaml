{{- if or .Values.followers.count .Values.faucet.secret }}
{{- if not (or .Values.genesisHash .Values.addressBook) }}{{ fail "followers need genesisHash, from a source that you trust" }}{{ end }}
{{- $hash := .Values.genesisHash }}
{{- if not $hash }}{{ $hash = (include "smt.book" . | fromJson).genesis_hash }}{{ end }}
{{- $join := list "join" (include "smt.url" .) "--genesis-hash" $hash "--wallet-dir" "/state/wallet" }}
{{- with .Values.followers.count }}
---
{{ include "smt.node" (dict "root" $ "component" "followers" "name" "followers" "count" . "args" $join) }}
---
{{ include "smt.endpoint" (list $ "followers") }}
{{- end }}
{{- with .Values.faucet.secret }}
{{- $args := concat $join (list "--faucet-key" "/keys/faucet.key") }}
---
{{ include "smt.node" (dict "root" $ "component" "faucet" "name" "faucet" "count" 1 "args" $args "secret" .) }}
---
{{ include "smt.endpoint" (list $ "faucet") }}
{{- end }}
{{- end }}
