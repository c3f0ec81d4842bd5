description: A pin does not count as never stored if its only holder loses its directory before the size is recorded.
peers: 2
pins: 0
rmin: 1
rmax: 1
duration: 4m
seeds: 4
steps:
  - { at: 40s, do: pin, pin: 0, peer: 0, target: 1 }
  - { at: 40.4s, do: disk-loss, peer: 1, for: 3s }
