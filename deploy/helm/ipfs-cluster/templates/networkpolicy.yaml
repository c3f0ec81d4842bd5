{{- with .Values.networkPolicy }}
{{- if .enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "ipfs-cluster.fullname" $ }}
  labels:
    {{- include "ipfs-cluster.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "ipfs-cluster.selector" $ | nindent 6 }}
  # IPFS nodes fetch content from anywhere, so egress is not restricted. Probes of the kubelet are always allowed.
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: 9096
      from:
        - podSelector:
            matchLabels:
              {{- include "ipfs-cluster.selector" $ | nindent 14 }}
        {{- with .peersFrom }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    - ports:
        - port: 4001
        - port: 4001
          protocol: UDP
    - ports:
        - port: 9094
        {{- if $.Values.pinningService }}
        - port: 9097
        {{- end }}
      {{- if or .apiFrom (not $.Values.api.auth) }}
      from:
        {{- .apiFrom | default (list (dict "podSelector" dict)) | toYaml | nindent 8 }}
        {{- if .apiFrom }}
        - podSelector:
            matchLabels:
              {{- include "ipfs-cluster.jobSelector" $ | nindent 14 }}
        {{- end }}
      {{- end }}
    {{- if $.Values.ipfsProxy }}
    - ports:
        - port: 9095
      from:
        {{- toYaml .proxyFrom | nindent 8 }}
    {{- end }}
    {{- if $.Values.gateway.enabled }}
    - ports:
        - port: 8080
      {{- with .gatewayFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
    {{- if $.Values.metrics.enabled }}
    - ports:
        - port: 8888
      from:
        {{- .metricsFrom | default (list (dict "namespaceSelector" dict)) | toYaml | nindent 8 }}
    {{- end }}
{{- end }}
{{- end }}
