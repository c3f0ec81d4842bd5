description: A plan does not remove a replica if the minimum would then depend on a lost peer.
peers: 3
tags: { site: [a, a, b] }
duration: 10s
pins: 0
repairAfter: 10s
recovery: 3m
policies:
  - { name: local, replicas: { min: 2, max: 3 } }
steps:
  - { at: 0s, do: pin, pin: 0, policy: local }
  - { at: 2s, do: destroy, peer: 1 }
  - { at: 9s, do: set-policy, to: { name: local, replicas: { min: 2, max: 3 }, require: { site: [a] } } }
expect:
  failedRequests: { max: 0 }
