{{- if .Values.metrics.dashboard.enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "ipfs-cluster.fullname" . }}-dashboard
  labels:
    {{- include "ipfs-cluster.labels" . | nindent 4 }}
    {{- range $name, $value := .Values.metrics.dashboard.labels }}
    {{ $name }}: {{ $value | quote }}
    {{- end }}
data:
  ipfs-cluster.json: {{ .Files.Get "monitoring/dashboard.json" | toJson }}
{{- end }}
