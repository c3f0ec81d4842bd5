description: A partition separates two of five peers for two minutes, while clients pin on all peers.
network: libp2p
seeds: 2
peers: 5
warmup: 10s
duration: 2m
pins: 50
pinWindow: 2m
rmin: 2
rmax: 2
steps:
  - { at: 0s, do: partition, peer: 0, with: [1] }
variants:
  CRDT: { consensus: crdt }
  Raft: { consensus: raft }
plots:
  - { y: failedRequests, title: Failed requests with a partition }
  - { y: convergenceTime }
