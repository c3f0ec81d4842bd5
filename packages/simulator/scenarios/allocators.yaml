description: Allocators fill four disks of 1 TB and four of 2 TB to 13%, in a burst or at a steady rate.
network: model
seeds: 3
peers: 8
storage: [1TB, 2TB]
# Transfers are fast, so that only the interval of the metrics delays the feedback.
bandwidth: 10GB
pins: 400
pinSize: 2GB
rmin: 2
rmax: 2
warmup: 20s
duration: 10m
sweep:
  pinWindow: [10s, 10m]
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
