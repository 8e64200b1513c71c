{{- /*
The operator creates these Jobs once, by hand. As part of a release they could run again, and find a
volume that was lost.
*/}}
{{- range $name := .Values.replicas.firstStart }}
{{- if $.Release.IsUpgrade }}{{ fail "replicas.firstStart is only for `helm template`: remove it from the release's values" }}{{ end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $.Release.Name }}-{{ $name }}-first-start
  labels: {{- include "smt.labels" (list $ "first-start") | nindent 4 }}
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{- include "smt.labels" (list $ "first-start") | nindent 8 }}
    spec:
      {{- include "smt.pod" $ | nindent 6 }}
      restartPolicy: Never
      # Only one machine can mount the volume, and the replica's pod has it already.
      affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  {{- include "smt.labels" (list $ "replicas") | nindent 18 }}
                  smt-node/replica: {{ quote $name }}
      containers:
        - name: init
          image: {{ quote $.Values.image }}
          {{- if $.Values.netVolume }}
          # It installs the state directory that 'smt-node restart' has prepared, if there is one.
          command: [sh, -ec]
          args:
            - |
              test -e /restart/state/{{ $name }} && test ! -e /state/node/daemon/store || exec smt-node init --first-start --state /state/node
              rm -rf /state/part && cp -r /restart/state/{{ $name }} /state/part && sync
              mv -T /state/part /state/node
          {{- else }}
          args: [init, --first-start, --state, /state/node]
          {{- end }}
          {{- include "smt.confinement" $ | nindent 10 }}
          volumeMounts:
            - {name: state, mountPath: /state}
            {{- if $.Values.netVolume }}
            - {name: net, mountPath: /restart, readOnly: true}
            {{- end }}
      volumes:
        {{- with $.Values.netVolume }}
        - {{ merge (dict "name" "net") . | toJson }}
        {{- end }}
        - {name: state, persistentVolumeClaim: {claimName: state-{{ $.Release.Name }}-{{ $name }}-0}}
{{- end }}
