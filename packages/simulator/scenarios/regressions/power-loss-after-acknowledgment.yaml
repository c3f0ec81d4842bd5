description: A pin that only an isolated peer has acknowledged survives a power loss of that peer.
# The content goes to the other peer, because a local pin would sync the datastore once more.
seeds: 4
peers: 2
pins: 0
rmin: 1
rmax: 1
duration: 10s
steps:
  - { at: 0s, do: partition, peer: 0 }
  - { at: 1s, do: pin, peer: 0, pin: 0, target: 1 }
  - { at: 1100ms, do: power-loss, peer: 0, for: 2s }
