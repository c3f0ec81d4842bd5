description: A drain is complete only when a remaining peer has verified the pins for every peer.
# A sample finds the damage in most runs.
seeds: 8
peers: 2
pins: 0
rmin: -1
rmax: -1
duration: 40s
steps:
  - { at: 0s, do: add, pin: 0 }
  - { at: 12s, do: block-rot, peer: 1 }
  - { at: 13s, do: drain, peer: 0 }
