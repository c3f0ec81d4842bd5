description: A pin is moving to a peer that is destroyed. The move ends after the policy is relaxed.
peers: 3
tags: { site: [a, b, c] }
duration: 10s
pins: 0
repairAfter: 10s
recovery: 3m
policies:
  - { name: old, replicas: { min: 2, max: 2 }, forbid: { site: [c] } }
  - { name: any-site, replicas: { min: 2, max: 2 }, forbid: { site: [a] } }
  - { name: fewer, replicas: { min: 2, max: 2 }, forbid: { site: [a] } }
steps:
  - { at: 0s, do: pin, pin: 0, policy: old }
  - { at: 0s, do: pin, pin: 1, policy: old }
  - { at: 2s, do: destroy, peer: 2 }
  - { at: 3s, do: select-policy, pin: 0, policy: any-site }
  - { at: 3s, do: select-policy, pin: 1, policy: fewer }
  - { at: 9s, do: set-policy, to: { name: any-site, replicas: { min: 2, max: 2 } } }
  - { at: 9s, do: set-policy, to: { name: fewer, replicas: { min: 1, max: 1 }, forbid: { site: [a] } } }
expect:
  failedRequests: { max: 0 }
