{{- /*
A prover has no state, no secret and no port. It exits if it cannot go on, so it needs no probe.
*/}}
{{- range $triangle := .Values.provers.triangles }}
{{- $name := printf "prover-%s" (replace "." "-" $triangle) }}
{{- $labels := include "smt.labels" (list $ $name) }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $.Release.Name }}-{{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  # A second pod would make the same proofs.
  replicas: 1
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
    spec:
      {{- include "smt.pod" $ | nindent 6 }}
      containers:
        - name: prover
          image: {{ required "provers.image is not set: push the Dockerfile's target 'prover' and name it" $.Values.provers.image | quote }}
          args: [prove, --triangle, {{ quote $triangle }}, --threads, "0", --rpc, {{ include "smt.url" $ | quote }}]
          resources: {{ toJson $.Values.provers.resources }}
          {{- include "smt.confinement" $ | nindent 10 }}
{{- end }}
