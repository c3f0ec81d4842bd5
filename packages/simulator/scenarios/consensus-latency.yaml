description: Time to pin with CRDT and Raft, from one data center to several continents.
network: libp2p
seeds: 1
peers: 5
warmup: 10s
duration: 20s
pins: 40
pinWindow: 20s
sweep:
  latency: [1ms, 25ms, 100ms]
variants:
  CRDT: { consensus: crdt }
  Raft: { consensus: raft }
plots:
  - { x: latency, y: latencyMedian }
  - { x: latency, y: propagationMedian }
