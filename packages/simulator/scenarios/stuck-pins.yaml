description: Clients pin available content while unavailable CIDs fill the queues, and IPFS nodes cannot change pins.
choose:
  faults: [4, 4, 2, 0]
  unavailablePins: [100, 20, 0]
  consensus: [crdt, crdt, raft]
  rmax: [2, 2, 3]
peers: 4
duration: 12m
pins: 25
pinWindow: 11m
faultKinds: [pins-hang, pins-locked, pins-fail]
repairAfter: 10s
