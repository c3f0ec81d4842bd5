# Peers discover each other through this headless Service, even before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "ipfs-cluster.fullname" . }}-peers
  labels:
    {{- include "ipfs-cluster.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "ipfs-cluster.selector" . | nindent 4 }}
  ports:
    - name: swarm
      port: 9096
      targetPort: swarm
    {{- if .Values.metrics.enabled }}
    - name: metrics
      port: 8888
      targetPort: metrics
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "ipfs-cluster.fullname" . }}
  labels:
    {{- include "ipfs-cluster.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "ipfs-cluster.selector" . | nindent 4 }}
  ports:
    - name: api
      port: 9094
      targetPort: api
    {{- if .Values.ipfsProxy }}
    - name: proxy
      port: 9095
      targetPort: proxy
    {{- end }}
    {{- if .Values.pinningService }}
    - name: pinning
      port: 9097
      targetPort: pinning
    {{- end }}
