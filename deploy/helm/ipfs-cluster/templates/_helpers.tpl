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
{{- include "ipfs-cluster.validateEnv" . -}}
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
{{- if and .Values.ipfsProxy (not (and .Values.networkPolicy.enabled .Values.networkPolicy.proxyFrom)) -}}
{{- fail "ipfsProxy controls the pinset and the IPFS node, and has no TLS: keep networkPolicy.enabled and list its clients in networkPolicy.proxyFrom" -}}
{{- end -}}
{{- if and .Values.ipfsProxy (ne $type "ClusterIP") -}}
{{- fail (printf "service.type=%s would expose the IPFS proxy, which has no TLS: use ClusterIP, and ingress.enabled for the REST API" $type) -}}
{{- end -}}
{{- if and .Values.trustedPeers (eq .Values.consensus "raft") (ne (join "," .Values.trustedPeers) "*") -}}
{{- fail "Raft trusts every member: set trustedPeers to [\"*\"], or use consensus=crdt" -}}
{{- else if and .Values.networkPolicy.peersFrom (not .Values.trustedPeers) -}}
{{- fail "every peer in networkPolicy.peersFrom that has the secret could change the pinset and create administrators: list the IDs of your own peers in trustedPeers, or set it to [\"*\"] to trust all" -}}
{{- end -}}
{{- end -}}

{{- define "ipfs-cluster.validateEnv" -}}
{{- $reserved := dict "IPFS_CLUSTER_CONSENSUS" "consensus" "IPFS_CLUSTER_EMBEDDED_IPFS" "ipfs.embedded" -}}
{{- $env := dict -}}
{{- range .Values.env -}}
{{- if hasKey $reserved .name -}}
{{- fail (printf "env cannot set %s, because other resources depend on it: use the value %s" .name (get $reserved .name)) -}}
{{- else if hasKey $env .name -}}
{{- fail (printf "env sets %s twice: remove one entry" .name) -}}
{{- end -}}
{{- $_ := set $env .name (.value | default "") -}}
{{- end -}}
{{- $replicas := int .Values.replicas -}}
{{- $mayHaveOtherPeers := or .Values.existingSecret .Values.networkPolicy.peersFrom (hasKey $env "CLUSTER_PEERADDRESSES") -}}
{{- if and (gt (atoi (get $env "CLUSTER_REPLICATIONFACTORMIN")) $replicas) (not $mayHaveOtherPeers) -}}
{{- fail "every new pin would fail, because replicas is less than CLUSTER_REPLICATIONFACTORMIN: change one of them, or list the other peers in networkPolicy.peersFrom" -}}
{{- end -}}
{{- $prefix := get $env "CLUSTER_IPFSNODE_S3_PREFIX" -}}
{{- if and $prefix (gt $replicas 1) (not (contains "$(" $prefix)) -}}
{{- fail "all pods would share CLUSTER_IPFSNODE_S3_PREFIX: set it from the field metadata.name of the pod" -}}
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
{{- $_ := set $env "CLUSTER_TRASHRETENTION" .Values.trashRetention -}}
{{- $_ := set $env "CLUSTER_LIMITS_STORAGE" (include "ipfs-cluster.storageLimit" .) -}}
{{- $_ := set $env "CLUSTER_PEERADDRESSES" (printf "/dns4/%s/tcp/9096" (include "ipfs-cluster.peers" .)) -}}
{{- $_ := set $env "CLUSTER_MDNSINTERVAL" "0s" -}}
{{- if and .Values.trustedPeers (eq .Values.consensus "crdt") -}}
{{- $_ := set $env "CLUSTER_CRDT_TRUSTEDPEERS" (join "," .Values.trustedPeers) -}}
{{- end -}}
{{- $_ := set $env "CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS" "/ip4/0.0.0.0/tcp/9094" -}}
{{- if .Values.metrics.enabled -}}
{{- $_ := set $env "CLUSTER_METRICS_PROMETHEUSENDPOINT" "/ip4/0.0.0.0/tcp/8888" -}}
{{- end -}}
{{- /* Set even when the feature is disabled, because the first start saves the variables in service.json. */ -}}
{{- $_ := set $env "CLUSTER_METRICS_ENABLESTATS" .Values.metrics.enabled -}}
{{- $_ := set $env "CLUSTER_IPFSPROXY_LISTENMULTIADDRESS" (printf "/ip4/%s/tcp/9095" (ternary "0.0.0.0" "127.0.0.1" .Values.ipfsProxy)) -}}
{{- $_ := set $env "CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS" (printf "/ip4/%s/tcp/9097" (ternary "0.0.0.0" "127.0.0.1" .Values.pinningService)) -}}
{{- if .Values.ipfs.embedded -}}
{{- $_ := set $env "CLUSTER_PROTECTAPIS" .Values.api.auth -}}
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
{{- $secrets := dict "CLUSTER_SECRET" (dict "name" (include "ipfs-cluster.secretName" .) "key" "cluster-secret") -}}
{{- if .Values.api.auth -}}
{{- $credentials := dict "name" (include "ipfs-cluster.apiSecretName" .) "key" "credentials" -}}
{{- $_ := set $secrets "CLUSTER_RESTAPI_BASICAUTHCREDENTIALS" $credentials -}}
{{- $_ := set $secrets "CLUSTER_PINSVCAPI_BASICAUTHCREDENTIALS" $credentials -}}
{{- $_ := set $secrets "CLUSTER_IPFSPROXY_BASICAUTHCREDENTIALS" $credentials -}}
{{- if not .Values.api.existingSecret -}}
{{- /* For ipfs-cluster-ctl in the pod, which accepts a single user. */ -}}
{{- $_ := set $secrets "CLUSTER_CREDENTIALS" $credentials -}}
{{- end -}}
{{- end -}}
{{- range .Values.env -}}
{{- $_ := unset $env .name -}}
{{- $_ := unset $secrets .name -}}
{{- end -}}
{{- range $name, $reference := $secrets }}
- name: {{ $name }}
  valueFrom:
    secretKeyRef: {{ toJson $reference }}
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
