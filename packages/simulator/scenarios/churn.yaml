description: Five peers lose power at random for one minute on average, while clients pin.
network: model
seeds: 3
peers: 5
duration: 6m
pins: 60
pinWindow: 6m
downtime: 1m
sweep:
  churn: [2, 10, 30]
variants:
  CRDT: { consensus: crdt }
  Raft: { consensus: raft }
plots:
  - { x: churn, y: failedRequests }
  - { x: churn, y: catchUpMax }
  - { x: churn, y: propagationP99, scale: log }
