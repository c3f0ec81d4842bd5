{{- with .Values.gateway }}
{{- if .enabled }}
{{- $name := printf "%s-gateway" (include "ipfs-cluster.fullname" $) }}
# A separate Service, so that a public gateway does not expose the APIs.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels:
    {{- include "ipfs-cluster.labels" $ | nindent 4 }}
  {{- with .service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .service.type }}
  selector:
    {{- include "ipfs-cluster.selector" $ | nindent 4 }}
  ports:
    - name: gateway
      port: 8080
      targetPort: gateway
{{- if .ingress.enabled }}
{{- $hosts := concat (keys .hosts) .subdomainHosts (list .ingress.host) | compact }}
{{- range .subdomainHosts }}
{{- $hosts = append $hosts (printf "*.ipfs.%s" .) }}
{{- if eq $.Values.gateway.serve "any" }}
{{- $hosts = append $hosts (printf "*.ipns.%s" .) }}
{{- end }}
{{- end }}
{{- if not $hosts }}
{{- fail "gateway.ingress.enabled needs a host: set gateway.hosts, gateway.subdomainHosts or gateway.ingress.host" }}
{{- end }}
{{- $hosts = $hosts | uniq | sortAlpha }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  labels:
    {{- include "ipfs-cluster.labels" $ | nindent 4 }}
  {{- with .ingress.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with .ingress.className }}
  ingressClassName: {{ . | quote }}
  {{- end }}
  {{- with .ingress.tlsSecret }}
  tls:
    - secretName: {{ . | quote }}
      hosts: {{ toJson $hosts }}
  {{- end }}
  rules:
    {{- range $hosts }}
    - host: {{ . | quote }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: {{ $name }}
                port:
                  name: gateway
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
