description: A peer keeps the only replica of an acknowledged upload while a long partition delays the pin.
peers: 2
pins: 0
duration: 15m
latency: 400ms
# The upload is allocated to the second peer.
storage: [1GB, 1TB]
steps:
  - { at: 5s, do: add, pin: 0, rmin: 1, rmax: 1 }
  # The blocks are under way, and their confirmation can still return.
  - { at: 5.4s, do: one-way-cut, target: 1 }
expect:
  failedRequests: { max: 0 }
  lostPins: { max: 0 }
