{{- define "ipfs-cluster.fullname" -}}
{{- if contains .Chart.Name .Release.Name -}}
{{- .Release.Name | trunc 50 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name .Chart.Name | trunc 50 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{- define "ipfs-cluster.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "ipfs-cluster.labels" -}}
{{ include "ipfs-cluster.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version }}
{{- end -}}

{{/* DNS name of the headless Service: every peer is behind it. */}}
{{- define "ipfs-cluster.peers" -}}
{{ include "ipfs-cluster.fullname" . }}-peers.{{ .Release.Namespace }}.svc
{{- end -}}

{{- define "ipfs-cluster.secretName" -}}
{{ .Values.existingSecret | default (include "ipfs-cluster.fullname" .) }}
{{- end -}}

{{- define "ipfs-cluster.volumeClaim" -}}
accessModes: [ReadWriteOnce]
{{- with .storageClass }}
storageClassName: {{ . | quote }}
{{- end }}
resources:
  requests:
    storage: {{ .size }}
{{- end -}}

{{/* Bytes that the IPFS node may store, in a form that both the peer and Kubo parse. */}}
{{- define "ipfs-cluster.storageLimit" -}}
{{- $volume := ternary .Values.persistence .Values.ipfs.persistence .Values.ipfs.embedded -}}
{{- $size := .Values.limits.storage | default $volume.size -}}
{{- $percent := ternary .Values.limits.storagePercent 100 (empty .Values.limits.storage) -}}
{{- $factors := dict "" 1 "m" 1e-3 "k" 1e3 "K" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 -}}
{{- $factor := 1 -}}
{{- range list "Ki" "Mi" "Gi" "Ti" "Pi" "Ei" -}}
{{- $factor = mul $factor 1024 -}}
{{- $_ := set $factors . $factor -}}
{{- end -}}
{{- $bytes := mulf (regexFind "^[0-9.]+" $size) (get $factors (regexFind "[A-Za-z]*$" $size)) $percent 0.01 -}}
{{- printf "%dB" (int64 $bytes) -}}
{{- end -}}

{{/* Variables for repair and limits, except those that `env` sets: server-side apply rejects duplicate names. */}}
{{- define "ipfs-cluster.defaultEnv" -}}
{{- $env := dict "CLUSTER_DISABLEREPINNING" (not .Values.repair.enabled) "CLUSTER_REPAIR_AFTER" .Values.repair.after -}}
{{- $_ := set $env "CLUSTER_LIMITS_STORAGE" (include "ipfs-cluster.storageLimit" .) -}}
{{- range .Values.env -}}
{{- $_ := unset $env .name -}}
{{- end -}}
{{- range $name, $value := $env }}
- name: {{ $name }}
  value: {{ $value | quote }}
{{- end }}
{{- end -}}

{{/* Of every container. */}}
{{- define "ipfs-cluster.securityContext" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end -}}
