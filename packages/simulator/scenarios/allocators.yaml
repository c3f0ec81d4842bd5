description: Allocators fill three disks of 1 TB and three of 2 TB to 20%, in a burst or at a steady rate.
network: model
seeds: 2
peers: 6
storage: [1TB, 2TB]
# Transfers are fast, so that only the interval of the metrics delays the feedback.
bandwidth: 100GB
pins: 150
pinSize: 6GB
rmin: 2
rmax: 2
warmup: 20s
duration: 4m
sweep:
  pinWindow: [10s, 4m]
variants:
  default: {}
  pin-count:
    config:
      informer: { numpin: { metric_ttl: 30s } }
      allocator: { balanced: { allocate_by: [numpin] } }
  random:
    allocator: plugins/random-allocator.mjs
  weighted:
    allocator: plugins/random-allocator.mjs
    config:
      allocator: { plugin: { options: { weighted: true } } }
plots:
  - { y: imbalance }
