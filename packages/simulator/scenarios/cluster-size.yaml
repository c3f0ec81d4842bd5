description: Traffic of an idle cluster as the number of peers grows.
network: libp2p
pins: 0
warmup: 45s
duration: 30s
sweep:
  peers: [5, 15, 25]
plots:
  - { x: peers, y: traffic, title: Idle traffic that each peer sends }
