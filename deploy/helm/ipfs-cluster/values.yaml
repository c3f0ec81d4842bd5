# Each option is explained here; `values.schema.json` has their types. There is no secret in this file: see
# `existingSecret` and `api.existingSecret`.

# -- Number of peers.
replicas: 3

# -- How the peers agree: `crdt` (any number of peers, no leader) or `raft` (a majority has to be up for changes).
consensus: crdt

raft:
  # -- Pod that begins the cluster, and that adds the others to it. Name another one if the volume of this pod was lost.
  firstPod: 0

repair:
  # -- Replace the replicas of a peer that is down, or whose IPFS node is down. Lost erasure-coded shards are rebuilt either way.
  enabled: true
  # -- Grace period before that. Keep it longer than a pod takes to be rescheduled.
  after: 10m

limits:
  # -- Share of the volume with the blocks that the IPFS node may fill, in percent. That volume is `ipfs.persistence`, or
  # `persistence` with the embedded node. Sets `limits.storage` of the peer and `Datastore.StorageMax` of Kubo.
  storagePercent: 90
  # -- A fixed limit instead, such as `450Gi`. Set it after you have expanded the volumes.
  storage: ''

# -- DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local

image:
  repository: ghcr.io/ipfs-cluster/ipfs-cluster
  # -- The version that the chart was released with when empty.
  tag: ''
  pullPolicy: IfNotPresent

imagePullSecrets: []

# -- Secret with the key `cluster-secret`: 64 hexadecimal digits, the same for all peers of the cluster. When empty, one is
# made at the first install, and kept by upgrades.
existingSecret: ''

api:
  # -- Require a password for the REST API and the Pinning Service API. Without one, anyone who can reach the Service can
  # change the pinset, so the chart refuses an Ingress, a LoadBalancer and a NodePort.
  auth: true
  # -- Secret with the key `credentials`, such as `alice:password,bob:other`. When empty, the first install generates a
  # password for the user `admin`, and upgrades keep it.
  existingSecret: ''

# -- Serve the pinning service API on port 9097.
pinningService: false

# -- Serve the IPFS proxy on port 9095. It has no password and gives full control of the pinset and the IPFS node, so it
# requires `networkPolicy.proxyFrom` and a Service of the type ClusterIP.
ipfsProxy: false

# Each list has entries in the format of `from` in a NetworkPolicy, such as `podSelector: { matchLabels: { app: web } }`.
networkPolicy:
  # -- Restrict incoming connections. This has no effect unless your network plugin enforces NetworkPolicies.
  enabled: true
  # -- Clients of the REST API and the Pinning Service API. When empty: anyone if `api.auth` is true, otherwise the pods of
  # this namespace.
  apiFrom: []
  # -- Clients of the IPFS proxy.
  proxyFrom: []
  # -- Clients of the metrics. When empty: the pods of all namespaces.
  metricsFrom: []
  # -- Cluster peers outside this release, such as followers.
  peersFrom: []

metrics:
  # -- Serve metrics for Prometheus on port 8888 of each pod.
  enabled: false
  # -- Make a ServiceMonitor and the alert rules of `monitoring/alerts.yml`, for the Prometheus Operator.
  operator: false
  # -- Labels by which your Prometheus selects both, such as `{ release: prometheus }`.
  labels: {}

# -- More variables for the peers: any option of service.json, such as
# `{ name: CLUSTER_REPLICATIONFACTORMAX, value: '2' }`.
env: []

resources:
  requests:
    cpu: 100m
    memory: 256Mi

persistence:
  # -- Volume of each peer: its identity and the pinset; with the embedded node also the content.
  size: 10Gi
  # -- The default class of the Kubernetes cluster when empty.
  storageClass: ''

ipfs:
  # -- Run the IPFS node that comes with the peer, in place of a Kubo beside it.
  embedded: false
  image:
    repository: ipfs/kubo
    tag: v0.43.0
    pullPolicy: IfNotPresent
  # -- Profile that the repository of the Kubo is made with, such as `server` or `pebbleds`.
  profile: ''
  resources:
    requests:
      cpu: 250m
      memory: 1Gi
  persistence:
    # -- Volume of each Kubo.
    size: 100Gi
    storageClass: ''

service:
  type: ClusterIP
  annotations: {}

ingress:
  # -- Make the REST API reachable from outside. Requires `api.auth`.
  enabled: false
  className: ''
  annotations: {}
  host: ''
  # -- Secret with a certificate for the host.
  tlsSecret: ''

# -- Seconds that a pod is given to stop. Peers need two; a Kubo may be writing.
terminationGracePeriodSeconds: 60

podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}

# -- Peers on different machines, as far as there are as many. The selector of the pods is added to each.
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: kubernetes.io/hostname
    whenUnsatisfiable: ScheduleAnyway
