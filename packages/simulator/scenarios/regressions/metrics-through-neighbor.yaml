description: Peers that can reach each other only through a third peer keep exchanging metrics, so no pin is reallocated.
network: libp2p
peers: 3
warmup: 40s
duration: 3m
pins: 6
pinWindow: 5s
rmin: 2
rmax: 2
repairAfter: 1s
steps:
  # The connection stays open at first, so neither publisher notices that its metrics are lost.
  - { at: 10s, do: one-way-cut, peer: 1, target: 2 }
  - { at: 10s, do: one-way-cut, peer: 2, target: 1 }
expect:
  # The two initial replicas of each pin, at 10 MB each.
  contentTraffic: { max: 121 }
