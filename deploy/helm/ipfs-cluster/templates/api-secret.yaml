{{- if and .Values.api.auth (not .Values.api.existingSecret) }}
{{- $name := include "ipfs-cluster.apiSecretName" . }}
{{- $old := lookup "v1" "Secret" .Release.Namespace $name | default dict }}
{{- $new := printf "admin:%s" (randAlphaNum 32) | b64enc }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- include "ipfs-cluster.labels" . | nindent 4 }}
  annotations:
    # Clients keep working if the release is installed again on its volumes.
    helm.sh/resource-policy: keep
type: Opaque
data:
  credentials: {{ dig "data" "credentials" $new $old }}
{{- end }}
