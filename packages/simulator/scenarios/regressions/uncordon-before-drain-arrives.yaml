description: An uncordon takes effect even if its peer has not received the drain yet.
peers: 2
pins: 0
duration: 2m
steps:
  - { at: 1s, do: one-way-cut, peer: 1, target: 0, for: 20s }
  - { at: 2s, do: drain, peer: 1, for: 5s }
  - { at: 100s, do: pin, pin: 0, rmin: 2 }
expect:
  failedRequests: { max: 0 }
