description: Peers delete their CRDT history within seconds, so that absent and new peers must join a base.
choose:
  # peer3 is the follower, and peer4 is the first peer that joins.
  history:
    - [8s]
    - [all, 8s, 8s, 8s]
    - [8s, 12s, all, 8s, all]
    - [4s, 20s, 8s]
  steps:
    - [{ at: 5s, do: power-loss, peer: 2, for: 35s }]
    - [{ at: 5s, do: partition, peer: 2, for: 35s }]
    - [{ at: 5s, do: disk-full, peer: 2, for: 35s }]
    - [{ at: 35s, do: disk-loss, peer: 2, for: 5s }]
    - [{ at: 5s, do: stop, peer: 3, for: 35s }, { at: 40s, do: join }]
peers: 3
followers: 1
duration: 60s
pins: 4
pinWindow: 2s
changes: 25
# Uploads take most of the CPU time of a run. To include them, run fuzz.yaml with --history.
changeKinds: [pin, unpin, rename, set-replicas, move, replace]
faults: 5
baseFaults: 0.5
repairAfter: 10s
config:
  cluster:
    repair: { release_after: 20s }
