description: A pin that is lost soon after it was stored does not count as never stored, although its holder lost its directory.
seed: 982637055
history: [4s, 20s, 8s]
steps: [{ at: 35s, do: disk-loss, peer: 2, for: 5s }]
peers: 3
followers: 1
duration: 60s
pins: 4
pinWindow: 2s
changes: 25
changeKinds: [pin, unpin, rename, set-replicas, move, replace]
faults: 5
baseFaults: 0.5
repairAfter: 10s
config:
  cluster:
    repair: { release_after: 20s }
