description: An edit is not lost if it reaches a peer that has not resolved a conflict of the pin yet.
seed: 165031087
history: [4s, 20s, 8s]
steps: [{ at: 5s, do: partition, peer: 2, for: 35s }]
peers: 3
followers: 1
duration: 60s
pins: 4
pinWindow: 2s
changes: 25
changeKinds: [pin, unpin, rename, set-replicas, move]
faults: 5
baseFaults: 0.5
repairAfter: 10s
config:
  cluster:
    repair: { release_after: 20s }
