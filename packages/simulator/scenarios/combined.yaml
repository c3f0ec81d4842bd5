description: Users, aliases, expiry, policies, erasure coding, compaction and the trash together, during faults that invite wrong removals.
choose:
  trashRetention: [0s, 0s, 0s, 15s, 15s]
  consensus: [crdt, crdt, raft]
  peers: [3, 3, 3, 4]
history: [16s, 24s, 16s, all]
tags:
  site: [a, b, c]
policies:
  - { name: spread, replicas: { min: 2, max: 2 }, spread: { tag: site, at_least: 2 } }
  - { name: hot, replicas: { min: 2, max: 3 }, after: { age: 10s, policy: spread } }
duration: 40s
rmax: 2
pins: 2
pinWindow: 2s
changes: 4
changeKinds: [replace, move, set-replicas]
userChanges: 25
backups: 2
faults: 5
faultKinds:
  [
    partition,
    power-loss,
    kill,
    drain,
    drain,
    destroy,
    clock-skew,
    clock-skew,
    clock-skew,
    late-network,
    disk-rollback,
    block-loss
  ]
repairAfter: 10s
config:
  access: { unpin_after: 5s }
  cluster:
    state_sync_interval: 20s
    repair: { release_after: 20s }
