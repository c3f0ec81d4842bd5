{{- if not .Values.existingSecret }}
{{- $name := include "ipfs-cluster.secretName" . }}
{{- $old := lookup "v1" "Secret" .Release.Namespace $name | default dict }}
{{- $new := randAlphaNum 64 | sha256sum | b64enc }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- include "ipfs-cluster.labels" . | nindent 4 }}
  annotations:
    # Keep the Secret on uninstall, because the retained volumes belong to this cluster.
    helm.sh/resource-policy: keep
type: Opaque
data:
  cluster-secret: {{ dig "data" "cluster-secret" $new $old }}
{{- end }}
