description: Disks die or turn read-only under running IPFS nodes, for a while or for good, alone or all at once.
choose:
  faults: [1, 2, 3, 4]
  consensus: [crdt, crdt, raft]
  peers: [4, 4, 3]
  rmax: [2, 2, 3]
  repairAfter: [10s, 10s, 10s, 3m]
duration: 15m
pins: 12
pinWindow: 6m
# Uploads have several blocks, and no provider outside the cluster.
steps:
  - { at: 0s, do: add, pin: 12 }
  - { at: 0s, do: add, pin: 13, rmin: 1 }
  - { at: 0s, do: add, pin: 14, rmin: 3 }
faultKinds: [ipfs-disk-dead, ipfs-disk-dead, ipfs-disk-dead, ipfs-disk-read-only, fetches-fail, shared-outage]
config:
  cluster:
    repair: { release_after: 20s }
