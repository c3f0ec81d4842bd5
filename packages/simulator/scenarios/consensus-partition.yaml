description: A partition separates two of five peers for three minutes, while clients pin on all peers.
network: libp2p
seeds: 3
peers: 5
duration: 4m
pins: 80
pinWindow: 4m
rmin: 2
rmax: 2
steps:
  - { at: 1m, do: partition, peer: 0, with: [1] }
variants:
  CRDT: { consensus: crdt }
  Raft: { consensus: raft }
plots:
  - { y: failedRequests, title: Failed requests with a partition }
  - { y: convergenceTime }
