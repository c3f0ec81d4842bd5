# Default values for the ipfs-cluster chart. Do not put secrets in this file. Use `existingSecret` and
# `api.existingSecret` instead.

# -- Number of peers (pods). To set the number of replicas per pin, see `env`.
replicas: 3

# -- Consensus protocol: `crdt` (leaderless) or `raft` (pinset changes require a quorum of peers).
consensus: crdt

raft:
  # -- Ordinal of the pod that bootstraps the Raft cluster. If that pod loses its volume, set a different ordinal.
  firstPod: 0

drain:
  # -- Drain the leaving peers before an upgrade or rollback lowers `replicas`. If the drain fails, no pod is removed.
  enabled: true
  # -- Time limit of the drain. If you raise it, pass a longer `--timeout` to Helm, whose default is 5 minutes.
  timeoutSeconds: 240
  # -- Allow pins to drop to their minimum number of replicas if too few peers remain.
  toMinimum: false

backup:
  # -- Back up the pinset, users, aliases and policies to a volume with a CronJob. The backups do not include the content.
  enabled: false
  schedule: '15 3 * * *'
  # -- Number of backups to keep.
  keep: 7
  timeoutSeconds: 3600
  # -- Name of a PersistentVolumeClaim for the backups. If empty, the chart creates one, and keeps it on uninstall.
  existingClaim: ''
  persistence:
    size: 10Gi
    storageClass: ''

jobs:
  # -- Resources of the pods that run the drain, the backup and `helm test`.
  resources:
    requests:
      cpu: 10m
      memory: 128Mi

repair:
  # -- Replace the replicas of a peer that is down, or whose IPFS node is down. Lost erasure-coded shards are rebuilt either way.
  enabled: true
  # -- How long a peer must be down before repair starts. Allow enough time for a pod to be rescheduled.
  after: 10m

# -- How long the peers keep the content of a removed pin, so that you can restore it. `0s` turns off the trash.
trashRetention: 24h

limits:
  # -- Percentage of its volume that the IPFS node can fill. The volume is `ipfs.persistence`, or
  # `persistence` with the embedded node. Sets `limits.storage` of the peer and `Datastore.StorageMax` of Kubo.
  storagePercent: 90
  # -- Absolute limit, such as `450Gi`. Overrides `storagePercent`. Set this value after you expand the volumes.
  storage: ''

# -- DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local

image:
  # -- No image is published yet. Build the Dockerfile, push the image to your registry, and set its name here.
  repository: ipfs-cluster
  # -- Image tag. Defaults to `v` followed by the chart's `appVersion`.
  tag: ''
  pullPolicy: IfNotPresent

imagePullSecrets: []

# -- Name of a Secret that contains the cluster secret (64 hexadecimal digits) under the key `cluster-secret`. If empty,
# the chart generates a secret on the first install and keeps it across upgrades.
existingSecret: ''

# -- IDs of the peers that can change the pinset and the users, including all pods, or `['*']` for every peer that has the
# secret. If empty, all peers are trusted, and the chart refuses `networkPolicy.peersFrom`.
trustedPeers: []

api:
  # -- Require a password for the REST API, the Pinning Service API and the IPFS proxy. Without one, anyone who can reach
  # the Service can change the pinset, so the chart refuses an Ingress, a LoadBalancer and a NodePort.
  auth: true
  # -- Name of a Secret that lists API users under the key `credentials`, such as `alice:password,bob:other`. If empty,
  # the chart generates a password for the user `admin` on the first install and keeps it across upgrades.
  existingSecret: ''

# -- Serve the Pinning Service API on port 9097.
pinningService: false

# -- Serve the IPFS proxy on port 9095. Requires a Service of the type ClusterIP. List its clients in
# `networkPolicy.proxyFrom`.
ipfsProxy: false

gateway:
  # -- Serve the HTTP gateway on port 8080 of a separate Service, without authentication. Requires `ipfs.embedded`.
  enabled: false
  # -- `pinned` serves only the content of the cluster. `any` lets every client fetch any CID through your pods.
  serve: pinned
  # -- Websites by host name, such as `{ www.example.org: 'alias:www' }`.
  hosts: {}
  # -- Host names that serve each CID on its own origin, as `CID.ipfs.HOST`.
  subdomainHosts: []
  # -- Serve only blocks and CAR files, except for the websites in `hosts`.
  trustlessOnly: false
  service:
    type: ClusterIP
    annotations: {}
  ingress:
    # -- Create an Ingress for `gateway.hosts`, `gateway.subdomainHosts` and `gateway.ingress.host`.
    enabled: false
    className: ''
    annotations: {}
    # -- Host name for `/ipfs/CID` paths.
    host: ''
    # -- Name of the TLS Secret for all hosts.
    tlsSecret: ''

# Each list has entries in the format of `from` in a NetworkPolicy, such as `podSelector: { matchLabels: { app: web } }`.
networkPolicy:
  # -- Restrict incoming connections. This has no effect unless your network plugin enforces NetworkPolicies.
  enabled: true
  # -- Allowed clients of the REST API and the Pinning Service API. If empty, the policy allows all clients when
  # `api.auth` is true, and only pods in this namespace otherwise.
  apiFrom: []
  # -- Allowed clients of the IPFS proxy.
  proxyFrom: []
  # -- Allowed clients of the gateway. If empty, the policy allows all clients.
  gatewayFrom: []
  # -- Allowed clients of the metrics endpoint. If empty, the policy allows pods in all namespaces.
  metricsFrom: []
  # -- Cluster peers outside this release, such as followers. Requires `trustedPeers`.
  peersFrom: []

metrics:
  # -- Serve metrics for Prometheus on port 8888 of each pod.
  enabled: false
  # -- Create a ServiceMonitor and a PrometheusRule for the Prometheus Operator. Requires `metrics.enabled`.
  operator: false
  # -- Extra labels for the ServiceMonitor and the PrometheusRule, such as `{ release: prometheus }`.
  labels: {}
  dashboard:
    # -- Create a ConfigMap with the Grafana dashboard. Requires `metrics.enabled`.
    enabled: false
    # -- Labels that the dashboard sidecar of Grafana selects.
    labels:
      grafana_dashboard: '1'

# -- Extra environment variables for the peers. Use them to override settings in service.json, for example
# `{ name: CLUSTER_REPLICATIONFACTORMAX, value: '2' }`.
env: []

resources:
  requests:
    cpu: 100m
    memory: 256Mi

persistence:
  # -- Size of each peer's volume, which stores the identity and the pinset. The embedded IPFS node also stores content here.
  size: 10Gi
  # -- StorageClass name. If empty, Kubernetes uses the default StorageClass.
  storageClass: ''

ipfs:
  # -- Use the embedded IPFS node instead of a Kubo sidecar.
  embedded: false
  image:
    repository: ipfs/kubo
    tag: v0.43.2
    pullPolicy: IfNotPresent
  # -- Kubo configuration profile to pass to `ipfs init`, such as `server` or `pebbleds`.
  profile: ''
  resources:
    requests:
      cpu: 250m
      memory: 1Gi
  persistence:
    # -- Size of each Kubo sidecar's volume.
    size: 100Gi
    storageClass: ''

service:
  type: ClusterIP
  annotations: {}

ingress:
  # -- Create an Ingress for the REST API. Requires `api.auth`.
  enabled: false
  className: ''
  annotations: {}
  host: ''
  # -- Name of the TLS Secret for the host.
  tlsSecret: ''

# -- Time allowed for graceful shutdown. A peer usually stops within seconds, but Kubo may need longer to finish writes.
terminationGracePeriodSeconds: 60

podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}

# -- By default, spread the peers across nodes where possible. The chart adds a `labelSelector` to each constraint.
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: kubernetes.io/hostname
    whenUnsatisfiable: ScheduleAnyway
