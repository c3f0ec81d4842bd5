description: An erasure-coded pin is converted to replicas, although its new policy allows too few peers to repair it.
peers: 5
tags: { site: [a, b, b, c, c] }
warmup: 30s
duration: 20s
pins: 0
repairAfter: 10s
recovery: 3m
policies:
  - { name: archive, redundancy: standard, forbid: { site: [a] } }
config:
  cluster: { state_sync_interval: 10s }
steps:
  - { at: 0s, do: add-sharded, pin: 0, policy: archive }
  - { at: 10s, do: destroy, peer: 1 }
  - { at: 10s, do: destroy, peer: 3 }
  - { at: 11s, do: set-policy, to: { name: archive, replicas: { min: 1, max: 2 }, forbid: { site: [a] } } }
expect:
  failedRequests: { max: 0 }
