description: One of three sites is destroyed with its three peers.
seeds: 2
peers: 9
tags: { site: [a, b, c] }
duration: 5m
pins: 12
pinWindow: 170s
# The same size as an upload with four data shards.
pinSize: 1MiB
repairAfter: 1m
steps:
  - { at: 3m, do: destroy, peer: 0 }
  - { at: 3m, do: destroy, peer: 3 }
  - { at: 3m, do: destroy, peer: 6 }
variants:
  2 replicas: { rmin: 2, rmax: 2 }
  2 replicas in 2 sites:
    policies: [{ name: spread, replicas: { min: 2, max: 2 }, spread: { tag: site, at_least: 2 } }]
    defaultPolicy: spread
  erasure 4+2: { erasure: 4+2 }
