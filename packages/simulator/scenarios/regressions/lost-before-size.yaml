description: >-
  A pin does not count as never stored if its only holder loses its directory before the size is recorded. The peer
  that accepts the second pin has just restarted, so it has no holdings report of the holder yet.
peers: 3
pins: 0
rmin: 1
rmax: 1
pinSize: 1MB
duration: 4m
seeds: 2
steps:
  - { at: 30s, do: stop, peer: 2, for: 5s }
  - { at: 40s, do: pin, pin: 0, peer: 0, target: 1 }
  - { at: 40s, do: pin, pin: 1, peer: 2, target: 1 }
  - { at: 40.1s, do: disk-loss, peer: 1, for: 3s }
