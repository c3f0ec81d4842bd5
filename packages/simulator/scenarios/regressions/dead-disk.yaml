description: The replicas on a dead disk move to a free peer, except those without a free peer or an intact replica.
peers: 3
pins: 0
rmax: 2
duration: 6m
repairAfter: 10s
steps:
  - { at: 0s, do: add, pin: 0, target: 1 }
  - { at: 0s, do: add, pin: 1, target: 1, rmin: 1 }
  - { at: 0s, do: add, pin: 2, rmin: 3 }
  - { at: 20s, do: ipfs-disk-dead, peer: 1 }
config:
  cluster:
    repair: { release_after: 20s }
expect:
  diskMoves: { min: 1, max: 1 }
