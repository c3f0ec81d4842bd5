description: A pin that fails on every other peer does not circle among them.
peers: 3
pins: 0
rmax: 2
duration: 15m
repairAfter: 10s
steps:
  - { at: 0s, do: fetches-fail, peer: 1 }
  - { at: 0s, do: fetches-fail, peer: 2 }
  - { at: 1s, do: add, pin: 0, target: 0, local: true }
expect:
  diskMoves: { min: 1, max: 2 }
