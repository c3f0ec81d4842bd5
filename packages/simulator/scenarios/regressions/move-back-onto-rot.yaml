description: A peer verifies a replica again when it returns, because a cached block may have become corrupt meanwhile.
# A sample finds the damage in some runs.
seeds: 3
peers: 2
pins: 0
rmin: 1
rmax: 1
duration: 60s
steps:
  - { at: 0s, do: add, pin: 0 }
  - { at: 5s, do: random-moves }
  - { at: 20s, do: random-moves }
  - { at: 35s, do: block-rot, peer: 0 }
  - { at: 35s, do: block-rot, peer: 1 }
  - { at: 36s, do: random-moves }
