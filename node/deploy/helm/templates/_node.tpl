{{/*
The StatefulSet of a replica, the followers or the faucet. Takes a dictionary:

  root       the chart's context
  component  replicas, followers or faucet, which is also its section of the values
  name       follows the release's name
  count      of pods
  args       of smt-node
  secret     optional: the Secret to mount at /keys
  seat       for a replica: its shard, port and own settings, and whether it keeps an archive
*/}}
{{- define "smt.node" -}}
{{- $values := .root.Values }}
{{- $release := .root.Release }}
{{- $own := get $values .component }}
{{- $labels := include "smt.labels" (list .root .component) | fromYaml }}
{{- $service := printf "%s-%s" $release.Name .component }}
{{- $inNamespace := printf "%s.%s" $service $release.Namespace }}
{{- $hosts := concat (list $service $inNamespace (print $inNamespace ".svc") (print $inNamespace ".svc.cluster.local")) $values.hosts }}
{{- if .seat }}{{ $hosts = append $hosts (printf "%s-%s-rpc" $release.Name .name) }}{{ end }}
{{- /* The state is in a folder of its own, because the volume's root belongs to the cluster. */}}
{{- $env := dict "SMT_STATE" "/state/node" "SMT_RPC_ADDR" "0.0.0.0:9401" "SMT_MOUNTED_SECRETS" "true" }}
{{- $env = merge $env (dict "SMT_RPC_ALLOWED_HOSTS" (join "," $hosts) "SMT_RPC_PROXIES" (join "," $values.proxies)) }}
{{- with $own.exempt }}{{ $_ := set $env "SMT_RPC_EXEMPT" (join "," .) }}{{ end }}
{{- if dig "seat" "archive" false . }}{{ $_ := set $env "SMT_ARCHIVE" "/state/node/daemon/archive" }}{{ end }}
{{- $env = mergeOverwrite $env $values.settings $own.settings (dig "seat" "settings" dict .) -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $release.Name }}-{{ .name }}
  labels: {{- toYaml $labels | nindent 4 }}
{{- $shard := dict }}
{{- with .seat }}
{{- $shard = merge (dict "smt-node/shard" .shard) $labels }}
{{- $labels = merge (dict "smt-node/replica" $.name) $shard }}
{{- end }}
spec:
  serviceName: {{ $release.Name }}-{{ .name }}
  replicas: {{ .count }}
  podManagementPolicy: Parallel
  {{- if .seat }}
  # Rolling updates ignore disruption budgets, so they would restart all replicas of a shard at once.
  updateStrategy: {type: OnDelete}
  {{- end }}
  selector:
    matchLabels: {{- toYaml $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- toYaml $labels | nindent 8 }}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "9401"}
    spec:
      {{- include "smt.pod" .root | nindent 6 }}
      {{- if and .seat $own.spread }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {{ toJson $shard }}}
      {{- end }}
      containers:
        - name: node
          image: {{ required "image is not set: push the image of node/deploy/Dockerfile and name it" $values.image | quote }}
          args: {{ concat .args (list "--retain-bytes" $own.retain) | toJson }}
          env:
            {{- range $name, $value := $env }}
            - {name: {{ $name }}, value: {{ quote $value }}}
            {{- end }}
          ports:
            - {name: rpc, containerPort: 9401}
            {{- with .seat }}
            - {name: peers, containerPort: {{ .port }}}
            {{- end }}
          # A node loads its whole state before it answers, so it gets half an hour.
          startupProbe: {httpGet: {path: /livez, port: rpc}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 900}
          livenessProbe: {httpGet: {path: /livez, port: rpc}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 3}
          readinessProbe: {httpGet: {path: /readyz, port: rpc}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 2}
          resources: {{ toJson $own.resources }}
          {{- include "smt.confinement" . | nindent 10 }}
          volumeMounts:
            - {name: state, mountPath: /state}
            {{- if .seat }}
            - {name: net, mountPath: {{ ternary "/net" "/restart" (empty $values.netVolume) }}, readOnly: true}
            {{- end }}
            {{- if .secret }}
            - {name: keys, mountPath: /keys, readOnly: true}
            {{- end }}
      {{- if .secret }}
      volumes:
        - {name: keys, secret: {secretName: {{ quote .secret }}, defaultMode: 0440}}
        {{- if .seat }}
        - {{ $values.netVolume | default (dict "configMap" (dict "name" (print $release.Name "-net"))) | merge (dict "name" "net") | toJson }}
        {{- end }}
      {{- end }}
  volumeClaimTemplates:
    - metadata: {name: state}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $values.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: {requests: {storage: {{ $own.storage }}}}
{{- end }}
