description: A pin keeps the only peer of a site through a long outage, because no other peer can restore its spread.
peers: 4
tags: { site: [a, a, b, a] }
warmup: 30s
duration: 2m
pins: 0
repairAfter: 10s
recovery: 3m
policies:
  - { name: spread, replicas: { min: 2, max: 3 }, spread: { tag: site, at_least: 2 } }
steps:
  - { at: 0s, do: pin, pin: 0, policy: spread }
  - { at: 5s, do: kill, peer: 2, for: 100s }
expect:
  failedRequests: { max: 0 }
  # The three initial replicas, at 10 MB each.
  contentTraffic: { max: 30 }
