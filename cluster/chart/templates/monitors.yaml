{{- range .Values.podMonitors }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ required "each of podMonitors needs a cluster" .cluster | quote }}
  namespace: {{ .namespace | default $.Release.Namespace | quote }}
  labels: {{ .labels | default dict | toJson }}
spec:
  selector:
    matchLabels: {apus.db/cluster: {{ quote .cluster }}}
  podMetricsEndpoints:
    - port: http
      scheme: https
      tlsConfig:
        serverName: {{ .cluster }}-sql
        ca: {secret: {name: {{ .cluster }}-monitor, key: ca.crt}}
        cert: {secret: {name: {{ .cluster }}-monitor, key: tls.crt}}
        keySecret: {name: {{ .cluster }}-monitor, key: tls.key}
      # The alerts and the dashboard expect this job.
      relabelings: [{targetLabel: job, replacement: apus}]
{{- end }}
