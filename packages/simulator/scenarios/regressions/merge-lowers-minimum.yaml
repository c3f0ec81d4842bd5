description: A pin regains the replicas of an alias after a merge has combined its policy with lower replication factors.
seed: 982636699
peers: 3
trashRetention: 15s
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
