description: Health counts no planned replica on a peer that has missed a pin and an unpin without noticing.
seed: 2130726544
history: [8s]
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
