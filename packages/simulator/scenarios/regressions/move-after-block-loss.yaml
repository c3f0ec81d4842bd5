description: A leaving peer keeps the last intact replica while the other holder lists the pin without having its blocks.
peers: 2
pins: 0
rmin: 1
rmax: 2
duration: 90s
storage: [1GB, 1TB]
steps:
  - { at: 0s, do: pin, pin: 0 }
  - { at: 5s, do: stop, peer: 1, for: 55s }
  - { at: 6s, do: block-loss, peer: 1, for: 1s }
  - { at: 78s, do: pin, pin: 0, rmin: 1, target: 1 }
expect:
  lostPins: { max: 0 }
