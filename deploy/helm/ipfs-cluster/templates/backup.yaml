{{- if .Values.backup.enabled }}
{{- $set := include "ipfs-cluster.fullname" . }}
{{- /* The name of a CronJob has at most 52 characters. */}}
{{- $name := printf "%s-backup" ($set | trunc 45 | trimSuffix "-") }}
{{- $hosts := list }}
{{- range until (int .Values.replicas) }}
{{- $hosts = append $hosts (printf "%s-%d.%s.%s" $set . (include "ipfs-cluster.peers" $) $.Values.clusterDomain) }}
{{- end }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}
  labels:
    {{- include "ipfs-cluster.labels" . | nindent 4 }}
spec:
  schedule: {{ .Values.backup.schedule | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: {{ int .Values.backup.timeoutSeconds }}
      template:
        metadata:
          labels:
            {{- include "ipfs-cluster.jobSelector" . | nindent 12 }}
        spec:
          {{- $command := list "sh" "-c" (.Files.Get "jobs/backup.sh") }}
          {{- $env := dict "HOSTS" (join " " $hosts) "KEEP" (int .Values.backup.keep) }}
          {{- include "ipfs-cluster.jobPod" (dict "root" . "command" $command "env" $env "claim" (.Values.backup.existingClaim | default $name)) | nindent 10 }}
{{- if not .Values.backup.existingClaim }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  labels:
    {{- include "ipfs-cluster.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
spec:
  {{- include "ipfs-cluster.volumeClaim" .Values.backup.persistence | nindent 2 }}
{{- end }}
{{- end }}
