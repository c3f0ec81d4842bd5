description: Three of nine peers are destroyed with their disks, one minute apart.
network: model
seeds: 3
peers: 9
duration: 3m
pins: 9
pinWindow: 45s
# The same size as an upload with four data shards.
pinSize: 1MiB
steps:
  - { at: 1m, do: destroy, peer: 0 }
  - { at: 2m, do: destroy, peer: 1 }
  - { at: 3m, do: destroy, peer: 2 }
sweep:
  repairAfter: [10s, 1m, 2m]
variants:
  2 replicas: { rmin: 2, rmax: 2 }
  3 replicas: { rmin: 3, rmax: 3 }
  erasure 4+2: { erasure: 4+2 }
plots:
  - { x: repairAfter, y: lostPins }
  - { x: repairAfter, y: repairMedian }
