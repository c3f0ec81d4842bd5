description: Cached and pinned blocks become corrupt during drains, rebalancing, policy moves and conversions.
choose:
  consensus: [crdt, crdt, raft]
  policyChanges: [0, 12]
peers: 4
tags:
  site: [a, b, c, d]
policies:
  - { name: one, replicas: { min: 1, max: 1 }, forbid: { site: [a] } }
  - { name: two, replicas: { min: 2, max: 2 }, forbid: { site: [d] } }
rmin: 1
rmax: 1
# A transfer takes about a second, so that damage overlaps with it.
bandwidth: 500kB
duration: 90s
pins: 0
# Uploads have several leaves, of which a sample reads one.
changes: 16
changeKinds: [add, add, add, add-sharded, move, set-replicas, convert]
steps:
  - { at: 0s, do: add, pin: 0, rmin: -1 }
faults: 20
faultKinds: [block-rot, block-rot, last-copy-rot, drain, drain, drain, drain, random-moves, random-moves, rebalance]
repairAfter: 10s
config:
  cluster:
    state_sync_interval: 20s
    repair: { release_after: 20s }
