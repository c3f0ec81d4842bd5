description: Idle traffic and traffic per pin, for the sizing guide.
network: libp2p
warmup: 45s
duration: 30s
pinWindow: 25s
pinSize: 6B
rmin: 3
rmax: 3
variants:
  idle: { pins: 0 }
  pins: { pins: 30 }
sweep:
  peers: [3, 10, 25]
plots:
  - { x: peers, y: traffic, title: Traffic that each peer sends }
