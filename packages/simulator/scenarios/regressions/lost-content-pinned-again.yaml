description: The alarm for lost content continues when its pin is removed and added again.
peers: 2
pins: 0
rmin: 2
rmax: 2
duration: 6m
steps:
  - { at: 0s, do: add, pin: 0 }
  - { at: 20s, do: ipfs-empty, peer: 0 }
  - { at: 20s, do: ipfs-empty, peer: 1 }
  - { at: 130s, do: unpin, pin: 0 }
  - { at: 140s, do: pin, pin: 0 }
