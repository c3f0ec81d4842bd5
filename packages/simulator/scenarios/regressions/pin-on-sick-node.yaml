description: A pin that reaches a peer before the fault of its IPFS node is known gets its replicas elsewhere in time.
peers: 3
pins: 0
rmax: 2
duration: 8m
repairAfter: 10s
steps:
  - { at: 0s, do: pins-locked, peer: 2 }
  - { at: 1s, do: pin, pin: 0, target: 2 }
