{{- $image := required "set image to the repository of the Apus image, without a tag" .Values.image }}
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ .Release.Name }}-operator, namespace: {{ quote .Release.Namespace }}}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: &labels {app.kubernetes.io/name: apus-operator, app.kubernetes.io/instance: {{ quote .Release.Name }}}
  template:
    metadata: {labels: *labels}
    spec:
      serviceAccountName: {{ .Release.Name }}-operator
      enableServiceLinks: false
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      securityContext: {runAsNonRoot: true, runAsUser: 990, runAsGroup: 990, fsGroup: 990, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: operator
          image: {{ $image }}:{{ .Values.tag | default .Chart.AppVersion }}
          command:
            - apus
            - operator
            - --image={{ $image }}
            - --cluster-domain={{ .Values.clusterDomain }}
            - --interval={{ .Values.interval }}
            {{- if not .Values.allNamespaces }}
            - --namespace={{ .Release.Namespace }}
            {{- end }}
          env: [{name: TMPDIR, value: /run/apus}]
          resources: {{ toJson .Values.resources }}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: logins, mountPath: /run/apus}]
      volumes: [{name: logins, emptyDir: {medium: Memory}}]
