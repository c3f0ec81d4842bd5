description: Two backup jobs with pending versions, removals, undos and restores, during faults and with a wrong clock.
choose:
  trashRetention: [0s, 15s]
  consensus: [crdt, crdt, raft]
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
