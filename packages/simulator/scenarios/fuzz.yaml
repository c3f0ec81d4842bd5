description: Small clusters with dense requests and faults, to find bugs.
# Each seed selects one value from each list.
choose:
  network: [model, libp2p]
  consensus: [crdt, crdt, raft]
  peers: [3, 3, 4, 5]
  uploadCleanup: [skip, skip, skip, skip, await]
duration: 90s
pins: 4
pinWindow: 2s
changes: 25
faults: 8
repairAfter: 10s
config:
  cluster:
    repair: { release_after: 20s }
  consensus:
    # Frequent snapshots, so that members that were down need one to catch up.
    raft: { snapshot_interval: 10s, snapshot_threshold: 8, trailing_logs: 4 }
