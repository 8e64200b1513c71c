{{- /*
Each replica has a StatefulSet of its own, because all pods of one would mount the same Secret.
*/}}
{{- with $operator := .Values.replicas.operator }}
{{- $labels := include "smt.labels" (list $ "replicas") }}
{{- $seatsByShard := dict }}
{{- $names := list }}
{{- $net := ternary "/net" "/restart/net" (empty $.Values.netVolume) }}
{{- range (include "smt.book" $ | fromJson).replica }}
{{- if eq (toString .operator) $operator }}
{{- $name := trimSuffix ".key" .keys }}
{{- $names = append $names $name }}
{{- $_ := set $seatsByShard .shard (add1 (get $seatsByShard .shard | default 0)) }}
{{- $own := get $.Values.replicas.each $name | default dict }}
{{- $seat := dict "shard" .shard "port" (base .multiaddr) "settings" ($own.settings | default dict) }}
{{- $_ := set $seat "archive" (and $.Values.replicas.archive (eq (get $seatsByShard .shard | int) 1)) }}
{{- $args := list "run" "--genesis" (print $net "/genesis.bin") "--address-book" (print $net "/network.toml") "--keys" (print "/keys/" .keys) }}
---
{{ include "smt.node" (dict "root" $ "component" "replicas" "name" $name "count" 1 "args" $args "secret" $name "seat" $seat) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-{{ $name }}
  labels: {{- $labels | nindent 4 }}
  annotations: {{ $own.serviceAnnotations | default dict | toJson }}
spec:
  type: {{ $.Values.replicas.serviceType }}
  {{- if eq $.Values.replicas.serviceType "LoadBalancer" }}
  # A replica limits connections by address, so it has to see its peers' own.
  externalTrafficPolicy: Local
  {{- end }}
  # A replica becomes ready only after its peers have reached it.
  publishNotReadyAddresses: true
  selector:
    {{- $labels | nindent 4 }}
    smt-node/replica: {{ quote $name }}
  ports: [{name: peers, port: {{ $seat.port }}, targetPort: peers}]
{{- /*
A load generator has to reach each replica's endpoint by itself. The Service above may be public, so
it must not have that port.
*/}}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-{{ $name }}-rpc
  labels: {{- $labels | nindent 4 }}
spec:
  clusterIP: None
  selector:
    {{- $labels | nindent 4 }}
    smt-node/replica: {{ quote $name }}
  ports: [{name: rpc, port: 9401, targetPort: rpc}]
{{- end }}
{{- end }}
{{- if not $names }}{{ fail (printf "the address book has no seat of the operator %q" $operator) }}{{ end }}
{{- range keys $.Values.replicas.each }}
{{- if not (has . $names) }}{{ fail (printf "replicas.each names %q, but the replicas are %s" . (join ", " $names)) }}{{ end }}
{{- end }}
{{- range $shard, $seats := $seatsByShard }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $.Release.Name }}-shard-{{ $shard }}
  labels: {{- $labels | nindent 4 }}
spec:
  # Every committee keeps its quorum without one replica. maxUnavailable would not count a pod that
  # is deleted and not yet replaced.
  minAvailable: {{ sub $seats 1 }}
  selector:
    matchLabels:
      {{- $labels | nindent 6 }}
      smt-node/shard: {{ quote $shard }}
{{- end }}
---
{{ include "smt.endpoint" (list $ "replicas") }}
{{- if not $.Values.netVolume }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $.Release.Name }}-net
  labels: {{- $labels | nindent 4 }}
data:
  network.toml: {{ toJson $.Values.addressBook }}
binaryData:
  genesis.bin: {{ required "genesis is not set: add --set-file genesis=<(base64 net/genesis.bin)" $.Values.genesis | nospace | quote }}
{{- end }}
{{- end }}
