apiVersion: v1
kind: Pod
metadata:
  name: {{ include "ipfs-cluster.fullname" . }}-test
  labels:
    {{- include "ipfs-cluster.jobSelector" . | nindent 4 }}
  annotations:
    helm.sh/hook: test
    # `helm test --logs` reads the pod after it has finished.
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  {{- include "ipfs-cluster.hookPod" (dict "root" . "task" "test" "previous" 0) | nindent 2 }}
