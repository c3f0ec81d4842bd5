description: Peers restart or are destroyed during the moves and replacements that they have started.
choose:
  consensus: [crdt, crdt, raft]
  rmin: [1, 2]
  config:
    - cluster: { disable_repinning: true, repair: { release_after: 20s } }
    - cluster: { repair: { release_after: 20s } }
peers: 4
rmax: 2
# A transfer takes seconds, so that requests and faults overlap with it.
pinSize: 300MB
duration: 60s
pins: 6
pinWindow: 2s
changes: 20
changeKinds: [replace, replace, replace, pin, unpin, rename, move]
faults: 6
faultKinds: [random-moves, random-moves, random-moves, stop, kill, power-loss, destroy, partition]
repairAfter: 10s
