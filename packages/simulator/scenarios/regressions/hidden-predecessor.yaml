description: A chain of replacements completes although a concurrent edit has hidden its first link.
seed: 15
seeds: 3
peers: 3
pins: 0
rmin: 1
rmax: 1
duration: 20s
recovery: 3m
steps:
  - { at: 0s, do: pin, pin: 0 }
  - { at: 2s, do: partition, peer: 2, for: 10s }
  - { at: 4s, do: replace, peer: 2, pin: 1, from: 0 }
  - { at: 5s, do: replace, peer: 2, pin: 2, from: 1 }
  - { at: 6s, do: rename, pin: 0 }
  - { at: 7s, do: rename, pin: 0 }
  - { at: 8s, do: rename, pin: 0 }
  - { at: 9s, do: rename, pin: 0 }
expect:
  failedRequests: { max: 0 }
