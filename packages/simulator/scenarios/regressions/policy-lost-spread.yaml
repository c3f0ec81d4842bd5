description: A pin that loses its only replica at another site gets a new one, although it still has its minimum.
peers: 4
tags: { site: [a, a, b, c] }
warmup: 30s
duration: 20s
pins: 0
repairAfter: 10s
recovery: 3m
policies:
  - { name: spread, replicas: { min: 2, max: 3 }, forbid: { site: [c] }, spread: { tag: site, at_least: 2 } }
steps:
  - { at: 0s, do: pin, pin: 0, policy: spread }
  - { at: 5s, do: set-policy, to: { name: spread, replicas: { min: 2, max: 3 }, spread: { tag: site, at_least: 2 } } }
  - { at: 10s, do: destroy, peer: 2 }
expect:
  failedRequests: { max: 0 }
