description: An IPFS node keeps no pin that was removed while a power loss had reverted its merge.
seeds: 4
peers: 2
pins: 0
duration: 20s
steps:
  - { at: 1s, do: pin, peer: 0, pin: 0 }
  - { at: 3s, do: power-loss, peer: 1, for: 10s }
  - { at: 5s, do: unpin, peer: 0, pin: 0 }
