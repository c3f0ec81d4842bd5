description: A removal of an alias can be undone, although an earlier restore was still running when it began.
seed: 216132441
peers: 3
duration: 40s
rmax: 2
pins: 0
snapshots: 30
backups: 1
faults: 4
faultKinds: [partition, partition, power-loss, kill, clock-skew, clock-skew, late-network, drain]
repairAfter: 10s
config:
  access: { unpin_after: 5s }
  cluster:
    state_sync_interval: 20s
    repair: { release_after: 20s }
trashRetention: 15s
