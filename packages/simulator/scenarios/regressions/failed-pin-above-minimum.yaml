description: A pin that has its minimum leaves the peer on which it keeps failing only for a successor.
variants:
  no free peer: { peers: 3, expect: { diskMoves: { max: 0 } } }
  a free peer: { peers: 4, expect: { diskMoves: { min: 1, max: 1 } } }
pins: 0
rmin: 2
rmax: 3
duration: 6m
repairAfter: 10s
steps:
  - { at: 0s, do: fetches-fail, peer: 2 }
  - { at: 1s, do: pin, pin: 0, target: 2 }
