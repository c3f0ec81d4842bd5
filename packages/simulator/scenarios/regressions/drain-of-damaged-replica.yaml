description: A drain is not complete while the last replica of a pin is damaged, and ends once that is repaired.
seeds: 4
peers: 2
pins: 0
rmin: 1
rmax: 1
duration: 3m
steps:
  - { at: 0s, do: add, pin: 0 }
  - { at: 1s, do: add, pin: 1 }
  - { at: 12s, do: last-copy-rot, peer: 0, for: 150s }
  - { at: 12s, do: last-copy-rot, peer: 1, for: 150s }
  - { at: 40s, do: drain, peer: 0, for: 60s }
  - { at: 105s, do: drain, peer: 1, for: 50s }
