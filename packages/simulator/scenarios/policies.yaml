description: Clients use and edit placement policies in every way during partitions, crashes and drains.
choose:
  consensus: [crdt, crdt, raft]
  faults: [0, 3, 6, 6]
peers: 6
tags:
  site: [a, b, c]
  # Peers 0 and 3 have equal tags, so storage is balanced between them.
  vendor: [x, y, y, x, z, z]
policies:
  - { name: spread, replicas: { min: 2, max: 3 }, forbid: { vendor: [z] }, spread: { tag: site, at_least: 2 } }
  - { name: local, replicas: { min: 2, max: 2 }, require: { site: [c] } }
  - { name: archive, redundancy: standard, forbid: { site: [a] } }
  - name: hot
    replicas: { min: 2, max: 3 }
    require: { site: [a, b] }
    after: { age: 30s, policy: archive }
  - name: wide
    replicas: { min: 3, max: 3 }
    spread: { tag: site, at_least: 3 }
    after: { age: 30s, policy: local }
    changes_per_hour: 360
defaultPolicy: spread
duration: 2m
pins: 0
policyChanges: 30
faultKinds: [partition, kill, power-loss, drain, drain, destroy]
repairAfter: 10s
config:
  cluster:
    state_sync_interval: 20s
    repair: { release_after: 20s }
