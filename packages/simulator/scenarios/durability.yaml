description: Nine peers have 12 outages in 20 minutes. Half of the outages destroy the peer and its disk.
network: model
seeds: 8
peers: 9
duration: 20m
pins: 12
pinWindow: 1m
# The same size as an upload with four data shards.
pinSize: 1MiB
churn: 4
downtime: 1m
permanent: 0.5
sweep:
  repairAfter: [10s, 3m, 10m]
variants:
  2 replicas: { rmin: 2, rmax: 2 }
  3 replicas: { rmin: 3, rmax: 3 }
  erasure 4+2: { erasure: 4+2 }
plots:
  - { x: repairAfter, y: lostPins }
  - { x: repairAfter, y: contentTraffic }
