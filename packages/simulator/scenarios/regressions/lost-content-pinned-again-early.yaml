description: The alarm for lost content is raised although its pin is removed and added again within seconds.
peers: 2
pins: 0
rmin: 2
rmax: 2
duration: 3m
steps:
  - { at: 0s, do: add, pin: 0 }
  - { at: 20s, do: ipfs-empty, peer: 0 }
  - { at: 20s, do: ipfs-empty, peer: 1 }
  - { at: 21s, do: unpin, pin: 0 }
  - { at: 22s, do: pin, pin: 0 }
