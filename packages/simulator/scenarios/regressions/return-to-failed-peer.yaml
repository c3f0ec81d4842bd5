description: A pin returns to a peer on which it has failed only if no other peer is free, although that peer is the emptiest.
variants:
  a free peer:
    peers: 4
    expect: { diskMoves: { min: 2, max: 2 } }
    steps:
      - { at: 0s, do: fetches-fail, peer: 2 }
      - { at: 0s, do: pin, pin: 1, target: 1, rmin: 1 }
      - { at: 0s, do: pin, pin: 2, target: 3, rmin: 1 }
      - { at: 1m, do: pin, pin: 0, target: 2 }
      - { at: 5m, do: ipfs-disk-dead, peer: 0, for: 150s }
  no free peer:
    peers: 3
    expect: { diskMoves: { min: 3, max: 3 } }
    steps:
      - { at: 0s, do: fetches-fail, peer: 2 }
      - { at: 1m, do: pin, pin: 0, target: 2 }
      - { at: 5m, do: ipfs-disk-dead, peer: 0, for: 150s }
pins: 0
rmax: 2
duration: 12m
repairAfter: 10s
