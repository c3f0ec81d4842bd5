description: An unpin holds even if the peer has only a later version of the pin, and merges the original afterward.
peers: 3
pins: 0
duration: 10s
steps:
  # Peer 2 receives the change of peer 1, but cannot request the block below it.
  - { at: 1s, do: one-way-cut, peer: 0, target: 2 }
  - { at: 1s, do: one-way-cut, peer: 2, target: 1 }
  - { at: 2s, do: pin, peer: 0, pin: 0 }
  - { at: 3s, do: rename, peer: 1, pin: 0 }
  - { at: 5s, do: unpin, peer: 2, pin: 0 }
expect:
  failedRequests: { max: 0 }
