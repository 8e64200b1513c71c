{{/* The labels that select the pods of a component. Takes a list: the chart's context and the component. */}}
{{- define "smt.labels" -}}
app.kubernetes.io/name: smt-node
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{/* The address book as JSON. */}}
{{- define "smt.book" -}}
{{- $book := required "addressBook is not set: add --set-file addressBook=net/network.toml" .Values.addressBook | fromToml }}
{{- if not $book.replica }}{{ fail "addressBook is not the network.toml of `smt-node genesis build`" }}{{ end }}
{{- toJson $book }}
{{- end }}

{{/* The endpoint that followers join through and provers read from. */}}
{{- define "smt.url" -}}
{{- if not (or .Values.url .Values.replicas.operator) }}{{ fail "without replicas.operator, set url to an endpoint of the network" }}{{ end }}
{{- .Values.url | default (printf "http://%s-replicas:9401" .Release.Name) }}
{{- end }}

{{/* What all pods have. None gets a token for the Kubernetes API, so none can ask it for another pod's Secret. */}}
{{- define "smt.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
# A node takes 5 s at most.
terminationGracePeriodSeconds: 10
securityContext:
  runAsNonRoot: true
  runAsUser: 900
  runAsGroup: 900
  fsGroup: 900
  # Otherwise each start makes all files writable for the group, and a node refuses such keys.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- end }}

{{- define "smt.confinement" -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* The Service RELEASE-COMPONENT, which sends clients to the component's ready pods. Takes the same list as smt.labels. */}}
{{- define "smt.endpoint" -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ (first .).Release.Name }}-{{ last . }}
  labels: {{- include "smt.labels" . | nindent 4 }}
spec:
  selector: {{- include "smt.labels" . | nindent 4 }}
  ports: [{name: rpc, port: 9401, targetPort: rpc}]
{{- end }}
