description: A Raft member that has caught up from a snapshot can vote, although no change has been committed since.
consensus: raft
peers: 3
pins: 12
pinWindow: 2s
duration: 4m
config:
  consensus:
    raft: { snapshot_interval: 10s, snapshot_threshold: 1, trailing_logs: 1 }
variants:
  peer 0 fails next:
    steps:
      - { at: 1m, do: disk-loss, peer: 1, for: 2s }
      - { at: 2m, do: kill, peer: 0 }
      - { at: 3m, do: pin, peer: 1, pin: 20 }
  peer 1 fails next:
    steps:
      - { at: 1m, do: disk-loss, peer: 2, for: 2s }
      - { at: 2m, do: kill, peer: 1 }
      - { at: 3m, do: pin, peer: 2, pin: 20 }
  peer 2 fails next:
    steps:
      - { at: 1m, do: disk-loss, peer: 0, for: 2s }
      - { at: 2m, do: kill, peer: 2 }
      - { at: 3m, do: pin, peer: 0, pin: 20 }
expect: { failedRequests: { max: 0 } }
