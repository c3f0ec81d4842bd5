description: Both sides of a partition edit policies. One version wins, and transitions in a cycle are suspended.
peers: 4
tags: { site: [a, b] }
duration: 90s
pins: 0
policies:
  - { name: site, replicas: &one { min: 1, max: 1 } }
  - { name: x, replicas: *one }
  - { name: y, replicas: *one }
config:
  cluster: { state_sync_interval: 10s }
steps:
  - { at: 0s, do: pin, pin: 0, policy: x }
  - { at: 0s, do: pin, pin: 1, policy: y }
  - { at: 1s, do: partition, peer: 0, with: [2], for: 10s }
  - { at: 2s, do: set-policy, peer: 0, to: { name: site, replicas: *one, require: { site: [a] } } }
  - { at: 2s, do: set-policy, peer: 1, to: { name: site, replicas: *one, require: { site: [b] } } }
  - { at: 3s, do: set-policy, peer: 0, to: { name: x, replicas: *one, after: { age: 1m, policy: y } } }
  - { at: 3s, do: set-policy, peer: 1, to: { name: y, replicas: *one, after: { age: 1m, policy: x } } }
  - { at: 4s, do: pin, peer: 0, pin: 2, policy: site }
  - { at: 4s, do: pin, peer: 1, pin: 3, policy: site }
expect:
  failedRequests: { max: 0 }
  transitions: { max: 0 }
