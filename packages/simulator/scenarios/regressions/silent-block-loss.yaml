description: A peer notices that its IPFS node lists pins without having their blocks, and repairs them.
peers: 2
pins: 1
pinWindow: 1s
rmin: 2
rmax: 2
duration: 2m
steps:
  - { at: 6s, do: block-loss, peer: 1, for: 1s }
