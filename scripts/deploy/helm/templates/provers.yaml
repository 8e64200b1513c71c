{{- /* A prover has no state, no secret and no port. It exits if it cannot go on, so it needs no probe. */}}
{{- if .Values.provers.count }}
{{- $labels := include "smt.labels" (list . "provers") }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}-provers
  labels: {{- $labels | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-provers
  replicas: {{ .Values.provers.count }}
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
    spec:
      {{- include "smt.pod" . | nindent 6 }}
      containers:
        - name: prover
          image: {{ required "provers.image is not set: push the Dockerfile's target 'prover' and name it" .Values.provers.image | quote }}
          args: [prove, --rpc, {{ include "smt.url" . | quote }}]
          resources: {{ toJson .Values.provers.resources }}
          {{- include "smt.confinement" . | nindent 10 }}
{{- end }}
