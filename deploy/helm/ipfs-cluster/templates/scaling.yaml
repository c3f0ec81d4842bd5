{{- if .Values.drain.enabled }}
{{- $name := include "ipfs-cluster.fullname" . }}
{{- $previous := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | default dict | dig "spec" "replicas" 0 | int }}
{{- $isRaft := eq .Values.consensus "raft" }}
{{- /* A rollback runs the hooks that were rendered for its target, so they cannot depend on the lookup. */}}
{{- $hooks := dict "pre-rollback" true "post-rollback" $isRaft }}
{{- $_ := set $hooks "pre-upgrade" (ne $previous (int .Values.replicas)) }}
{{- /* Also without a change of size, so that repeating a failed upgrade completes the removal. */}}
{{- $_ := set $hooks "post-upgrade" $isRaft }}
{{- range $hook, $isNeeded := $hooks }}
{{- if $isNeeded }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name | trunc 49 | trimSuffix "-" }}-{{ $hook }}
  labels:
    {{- include "ipfs-cluster.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $hook }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  # The script has its own deadline. This one ends a pod that cannot start.
  activeDeadlineSeconds: {{ add $.Values.drain.timeoutSeconds 600 }}
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        {{- include "ipfs-cluster.jobSelector" $ | nindent 8 }}
    spec:
      {{- $task := ternary "prepare" "finish" (hasPrefix "pre-" $hook) }}
      {{- include "ipfs-cluster.hookPod" (dict "root" $ "task" $task "previous" (ternary $previous 0 (eq $hook "pre-upgrade"))) | nindent 6 }}
{{- end }}
{{- end }}
{{- end }}
