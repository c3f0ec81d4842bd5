description: Shards follow their pin to a policy with fewer replicas, and back if a concurrent change of the pin wins.
peers: 3
tags: { site: [a, b, c] }
warmup: 30s
duration: 10s
pins: 0
recovery: 3m
policies:
  - { name: one, replicas: { min: 1, max: 1 }, require: { site: [c] } }
  - { name: two, replicas: { min: 2, max: 2 }, forbid: { site: [c] } }
  - { name: aging, replicas: { min: 3, max: 3 }, after: { age: 10s, policy: one } }
config:
  cluster: { state_sync_interval: 10s }
steps:
  - { at: 0s, do: add-sharded, pin: 0, policy: aging }
  - { at: 0s, do: add-sharded, pin: 1, policy: two }
  - { at: 3s, do: partition, peer: 0 }
  - { at: 4s, do: select-policy, peer: 0, pin: 1, policy: one }
  - { at: 5s, do: rename, peer: 1, pin: 1 }
  - { at: 6s, do: rename, peer: 1, pin: 1 }
expect:
  requests: { min: 5 }
  failedRequests: { max: 0 }
