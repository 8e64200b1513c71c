{{- /*
The operator creates this Job by hand. As part of a release, an upgrade could start a load test that
nobody has asked for.
*/}}
{{- with $own := .Values.generators }}
{{- if $own.count }}
{{- if $.Release.IsUpgrade }}{{ fail "generators.count is only for `helm template`: remove it from the release's values" }}{{ end }}
{{- $labels := include "smt.labels" (list $ "generators") }}
{{- $endpoints := $own.endpoints }}
{{- with $operator := $.Values.replicas.operator }}
{{- range (include "smt.book" $ | fromJson).replica }}
{{- if eq (toString .operator) $operator }}
{{- $endpoints = append $endpoints (printf "http://%s-%s-rpc:9401" $.Release.Name (trimSuffix ".key" .keys)) }}
{{- end }}
{{- end }}
{{- end }}
{{- if not $endpoints }}{{ fail "without replicas.operator, set generators.endpoints to the URLs of the network's replicas" }}{{ end }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $.Release.Name }}-generators
  labels: {{- $labels | nindent 4 }}
spec:
  # The generators wait for each other and start together, so all of them have to run at once, and
  # none can be repeated alone.
  completionMode: Indexed
  completions: {{ $own.count }}
  parallelism: {{ $own.count }}
  backoffLimit: 0
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
    spec:
      {{- include "smt.pod" $ | nindent 6 }}
      restartPolicy: Never
      # On a replica's machine, a generator would take CPU time from what it measures.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "smt.labels" (list $ "replicas") | nindent 20 }}
      containers:
        - name: generator
          image: {{ required "image is not set: push the image of node/deploy/Dockerfile and name it" $.Values.image | quote }}
          # Indexes start at 0, and parts at 1. With one stream, the log cannot mix the report into
          # the line of JSON.
          command: [sh, -c, 'exec smt-bench tps --part $((JOB_COMPLETION_INDEX + 1))/{{ $own.count }} "$@" 2>&1', sh]
          args: {{ concat (list "--endpoints" (join "," $endpoints) "--key-file" "/keys/load.key" "--json" "-") $own.args | toJson }}
          env: [{name: SMT_MOUNTED_SECRETS, value: "true"}]
          resources: {{ toJson $own.resources }}
          {{- include "smt.confinement" $ | nindent 10 }}
          volumeMounts:
            - {name: keys, mountPath: /keys, readOnly: true}
            - {name: scratch, mountPath: /tmp}
      volumes:
        - name: keys
          secret:
            secretName: {{ required "generators.secret is not set: name the Secret with load.key" $own.secret | quote }}
            defaultMode: 0440
        - {name: scratch, emptyDir: {}}
{{- end }}
{{- end }}
