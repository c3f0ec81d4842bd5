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

{{/* DNS name of the headless Service, which resolves to all peers. */}}
{{- define "ipfs-cluster.peers" -}}
{{ include "ipfs-cluster.fullname" . }}-peers.{{ .Release.Namespace }}.svc
{{- end -}}

{{- define "ipfs-cluster.secretName" -}}
{{ .Values.existingSecret | default (include "ipfs-cluster.fullname" .) }}
{{- end -}}

{{- define "ipfs-cluster.apiSecretName" -}}
{{ .Values.api.existingSecret | default (printf "%s-api" (include "ipfs-cluster.fullname" .)) }}
{{- end -}}

{{/* Fails for values that contradict each other, or would expose an API without authentication. */}}
{{- define "ipfs-cluster.validate" -}}
{{- $type := .Values.service.type -}}
{{- if not .Values.api.auth -}}
{{- if .Values.api.existingSecret -}}
{{- fail "api.existingSecret has no effect while api.auth is false: remove one of them" -}}
{{- else if .Values.ingress.enabled -}}
{{- fail "ingress.enabled would expose the REST API without a password: set api.auth=true" -}}
{{- else if ne $type "ClusterIP" -}}
{{- fail (printf "service.type=%s would expose the REST API without a password: set api.auth=true" $type) -}}
{{- end -}}
{{- end -}}
{{- if and .Values.gateway.enabled (not .Values.ipfs.embedded) -}}
{{- fail "gateway.enabled requires ipfs.embedded=true, because the chart cannot restrict Kubo's gateway to the pinset" -}}
{{- else if and .Values.gateway.ingress.enabled (not .Values.gateway.enabled) -}}
{{- fail "gateway.ingress.enabled requires gateway.enabled=true" -}}
{{- end -}}
{{- if and (eq .Values.consensus "raft") (ge (int .Values.raft.firstPod) (int .Values.replicas)) -}}
{{- fail "raft.firstPod must be less than replicas, because the other pods join through that pod" -}}
{{- end -}}
{{- if and .Values.metrics.dashboard.enabled (not .Values.metrics.enabled) -}}
{{- fail "metrics.dashboard.enabled requires metrics.enabled=true" -}}
{{- end -}}
{{- if .Values.ipfsProxy -}}
{{- if ne $type "ClusterIP" -}}
{{- fail (printf "service.type=%s would expose the IPFS proxy, which has no password by default: use ClusterIP, and ingress.enabled for the REST API" $type) -}}
{{- else if not (and .Values.networkPolicy.enabled .Values.networkPolicy.proxyFrom) -}}
{{- fail "ipfsProxy would give every pod control of the pinset and the IPFS node, because the proxy has no password by default: keep networkPolicy.enabled and list its clients in networkPolicy.proxyFrom" -}}
{{- end -}}
{{- end -}}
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

{{/* Variables that `env` can override. Those that it sets are omitted: server-side apply rejects duplicate names. */}}
{{- define "ipfs-cluster.defaultEnv" -}}
{{- $env := dict "CLUSTER_DISABLEREPINNING" (not .Values.repair.enabled) "CLUSTER_REPAIR_AFTER" .Values.repair.after -}}
{{- $_ := set $env "CLUSTER_LIMITS_STORAGE" (include "ipfs-cluster.storageLimit" .) -}}
{{- /* Set even when the API is disabled, because the first start saves the variables in service.json. */ -}}
{{- $_ := set $env "CLUSTER_PEERADDRESSES" (printf "/dns4/%s/tcp/9096" (include "ipfs-cluster.peers" .)) -}}
{{- $_ := set $env "CLUSTER_MDNSINTERVAL" "0s" -}}
{{- $_ := set $env "CLUSTER_IPFSPROXY_LISTENMULTIADDRESS" (printf "/ip4/%s/tcp/9095" (ternary "0.0.0.0" "127.0.0.1" .Values.ipfsProxy)) -}}
{{- $_ := set $env "CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS" (printf "/ip4/%s/tcp/9097" (ternary "0.0.0.0" "127.0.0.1" .Values.pinningService)) -}}
{{- if .Values.ipfs.embedded -}}
{{- with .Values.gateway -}}
{{- $hosts := list -}}
{{- range $host, $target := .hosts -}}
{{- $hosts = append $hosts (printf "%s:%s" $host $target) -}}
{{- end -}}
{{- $_ := set $env "CLUSTER_IPFSNODE_GATEWAYMULTIADDRESS" (printf "/ip4/%s/tcp/8080" (ternary "0.0.0.0" "127.0.0.1" .enabled)) -}}
{{- $_ := set $env "CLUSTER_IPFSNODE_GATEWAY_SERVE" (ternary .serve "auto" .enabled) -}}
{{- $_ := set $env "CLUSTER_IPFSNODE_GATEWAY_HOSTS" (join "," $hosts) -}}
{{- $_ := set $env "CLUSTER_IPFSNODE_GATEWAY_SUBDOMAINHOSTS" (join "," .subdomainHosts) -}}
{{- $_ := set $env "CLUSTER_IPFSNODE_GATEWAY_TRUSTLESSONLY" .trustlessOnly -}}
{{- end -}}
{{- end -}}
{{- $credentials := list -}}
{{- if .Values.api.auth -}}
{{- $credentials = list "CLUSTER_RESTAPI_BASICAUTHCREDENTIALS" "CLUSTER_PINSVCAPI_BASICAUTHCREDENTIALS" -}}
{{- if not .Values.api.existingSecret -}}
{{- /* For ipfs-cluster-ctl in the pod, which accepts a single user. */ -}}
{{- $credentials = append $credentials "CLUSTER_CREDENTIALS" -}}
{{- end -}}
{{- end -}}
{{- range .Values.env -}}
{{- $_ := unset $env .name -}}
{{- $credentials = without $credentials .name -}}
{{- end -}}
{{- range $credentials }}
- name: {{ . }}
  valueFrom:
    secretKeyRef:
      name: {{ include "ipfs-cluster.apiSecretName" $ | quote }}
      key: credentials
{{- end }}
{{- range $name, $value := $env }}
- name: {{ $name }}
  value: {{ $value | quote }}
{{- end }}
{{- end -}}

{{- define "ipfs-cluster.image" -}}
{{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default (printf "v%s" .Chart.AppVersion)) | quote }}
{{- end -}}

{{- define "ipfs-cluster.podSecurityContext" -}}
runAsNonRoot: true
runAsUser: 1000
runAsGroup: 100
fsGroup: 100
fsGroupChangePolicy: OnRootMismatch
seccompProfile:
  type: RuntimeDefault
{{- end -}}

{{/* Security context for all containers. */}}
{{- define "ipfs-cluster.securityContext" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end -}}
