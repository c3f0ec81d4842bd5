{{/* Labels of job pods. They must not match the selector of the peers, or the Services would route to them. */}}
{{- define "ipfs-cluster.jobSelector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}-job
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{/* Pod spec of an API client. Takes `root`, `command`, `env` (a map), and optionally a `claim` to mount at /backup. */}}
{{- define "ipfs-cluster.jobPod" -}}
{{- $values := .root.Values -}}
{{- $credentials := dict -}}
{{- if $values.api.auth -}}
{{- /* Optional, because a hook can run before the upgrade that creates the Secret. */ -}}
{{- $key := dict "name" (include "ipfs-cluster.apiSecretName" .root) "key" "credentials" "optional" true -}}
{{- $credentials = dict "valueFrom" (dict "secretKeyRef" $key) -}}
{{- end -}}
{{- range $values.env -}}
{{- if eq .name "CLUSTER_RESTAPI_BASICAUTHCREDENTIALS" -}}
{{- $credentials = omit . "name" -}}
{{- end -}}
{{- end -}}
restartPolicy: Never
automountServiceAccountToken: false
enableServiceLinks: false
{{- range $key, $value := pick $values "imagePullSecrets" "nodeSelector" "tolerations" }}
{{ $key }}: {{ toJson $value }}
{{- end }}
securityContext:
  {{- include "ipfs-cluster.podSecurityContext" . | nindent 2 }}
containers:
  - name: job
    image: {{ include "ipfs-cluster.image" .root }}
    imagePullPolicy: {{ $values.image.pullPolicy }}
    command:
      {{- concat (list "/sbin/tini" "--") .command | toYaml | nindent 6 }}
    env:
      - {{ set $credentials "name" "CREDENTIALS" | toJson }}
      {{- range $name, $value := .env }}
      - name: {{ $name }}
        value: {{ $value | quote }}
      {{- end }}
    terminationMessagePolicy: FallbackToLogsOnError
    resources: {{ toJson $values.jobs.resources }}
    securityContext:
      {{- include "ipfs-cluster.securityContext" . | nindent 6 }}
{{- with .claim }}
    volumeMounts:
      - name: backup
        mountPath: /backup
volumes:
  - name: backup
    persistentVolumeClaim:
      claimName: {{ . | quote }}
{{- end }}
{{- end -}}

{{/* Pod spec that runs jobs/hooks.ts. Takes `root`, `task` and `previous`. */}}
{{- define "ipfs-cluster.hookPod" -}}
{{- $values := .root.Values -}}
{{- $settings := dict "task" .task "previous" .previous "replicas" $values.replicas "toMinimum" $values.drain.toMinimum -}}
{{- $_ := set $settings "timeoutSeconds" (ternary 120 $values.drain.timeoutSeconds (eq .task "test")) -}}
{{- $_ := set $settings "statefulSet" (include "ipfs-cluster.fullname" .root) -}}
{{- $_ := set $settings "domain" (printf "%s.%s" (include "ipfs-cluster.peers" .root) $values.clusterDomain) -}}
{{- $command := list "/usr/local/lib/ipfs-cluster/bin/node" "--input-type=module-typescript" "--eval" (.root.Files.Get "jobs/hooks.ts") -}}
{{- include "ipfs-cluster.jobPod" (dict "root" .root "command" $command "env" (dict "SETTINGS" (toJson $settings))) -}}
{{- end -}}
