{{- include "ipfs-cluster.validate" . }}
{{- $peers := include "ipfs-cluster.peers" . }}
{{- $security := include "ipfs-cluster.securityContext" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "ipfs-cluster.fullname" . }}
  labels:
    {{- include "ipfs-cluster.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "ipfs-cluster.fullname" . }}-peers
  # Peers can start in any order.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "ipfs-cluster.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "ipfs-cluster.selector" . | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      automountServiceAccountToken: false
      # Service link variables could start with CLUSTER_ and be mistaken for peer settings.
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      securityContext:
        {{- include "ipfs-cluster.podSecurityContext" . | nindent 8 }}
      containers:
        - name: cluster
          image: {{ include "ipfs-cluster.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - daemon
            {{- if eq .Values.consensus "raft" }}
            - --bootstrap
            # The pod can resolve its own fully qualified name before the DNS record exists.
            - {{ printf "/dns4/%s-%d.%s.%s/tcp/9096" (include "ipfs-cluster.fullname" .) (int .Values.raft.firstPod) $peers .Values.clusterDomain | quote }}
            {{- end }}
          env:
            - name: IPFS_CLUSTER_CONSENSUS
              value: {{ .Values.consensus }}
            {{- if .Values.ipfs.embedded }}
            - name: IPFS_CLUSTER_EMBEDDED_IPFS
              value: 'true'
            {{- end }}
            {{- with include "ipfs-cluster.defaultEnv" . }}
            {{- trim . | nindent 12 }}
            {{- end }}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: api
              containerPort: 9094
            - name: swarm
              containerPort: 9096
            {{- if .Values.ipfsProxy }}
            - name: proxy
              containerPort: 9095
            {{- end }}
            {{- if .Values.gateway.enabled }}
            - name: gateway
              containerPort: 8080
            {{- end }}
            {{- if .Values.pinningService }}
            - name: pinning
              containerPort: 9097
            {{- end }}
            {{- if .Values.metrics.enabled }}
            - name: metrics
              containerPort: 8888
            {{- end }}
            {{- if .Values.ipfs.embedded }}
            - name: ipfs-swarm
              containerPort: 4001
            {{- end }}
          # Allow time to migrate a large datastore from the Go release on the first start.
          startupProbe:
            httpGet:
              path: /health
              port: api
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet:
              path: /health
              port: api
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /health/ready
              port: api
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext:
            {{- $security | nindent 12 }}
          {{- with .Values.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            - name: cluster
              mountPath: /data/ipfs-cluster
        {{- if not .Values.ipfs.embedded }}
        - name: ipfs
          image: {{ printf "%s:%s" .Values.ipfs.image.repository .Values.ipfs.image.tag | quote }}
          imagePullPolicy: {{ .Values.ipfs.image.pullPolicy }}
          # Bypass the image's entrypoint, which would expose the RPC API to all pods.
          # `ipfs config` fails on the repository of an older Kubo, so the migration comes first.
          # Without `sync` in Datastore.Spec, a power cut empties the newest blocks.
          command: [sh, -ec]
          args:
            - |
              [ -e "$IPFS_PATH/config" ] || ipfs init ${IPFS_PROFILE:+"--profile=$IPFS_PROFILE"}
              ipfs repo migrate
              sed -i '/"sync":/s/false/true/' "$IPFS_PATH/config"
              ipfs config Datastore.StorageMax "$IPFS_STORAGE_MAX"
              exec ipfs daemon
          env:
            - name: IPFS_PATH
              value: /data/ipfs
            - name: IPFS_STORAGE_MAX
              value: {{ include "ipfs-cluster.storageLimit" . | quote }}
            {{- with .Values.ipfs.profile }}
            - name: IPFS_PROFILE
              value: {{ . | quote }}
            {{- end }}
          ports:
            - name: ipfs-swarm
              containerPort: 4001
          startupProbe:
            tcpSocket:
              port: ipfs-swarm
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            tcpSocket:
              port: ipfs-swarm
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          securityContext:
            {{- $security | nindent 12 }}
          {{- with .Values.ipfs.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            - name: ipfs
              mountPath: /data/ipfs
        {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- range . }}
        - {{ toYaml . | nindent 10 | trim }}
          labelSelector:
            matchLabels:
              {{- include "ipfs-cluster.selector" $ | nindent 14 }}
        {{- end }}
      {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: cluster
      spec:
        {{- include "ipfs-cluster.volumeClaim" .Values.persistence | nindent 8 }}
    {{- if not .Values.ipfs.embedded }}
    - metadata:
        name: ipfs
      spec:
        {{- include "ipfs-cluster.volumeClaim" .Values.ipfs.persistence | nindent 8 }}
    {{- end }}
