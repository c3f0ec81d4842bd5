description: Seven peers lose power at random for two minutes on average, while clients pin.
network: model
seeds: 5
peers: 7
duration: 15m
pins: 150
pinWindow: 15m
downtime: 2m
sweep:
  churn: [0, 2, 6, 18]
variants:
  CRDT: { consensus: crdt }
  Raft: { consensus: raft }
plots:
  - { x: churn, y: failedRequests }
  - { x: churn, y: catchUpMax }
  - { x: churn, y: propagationP99, scale: log }
