description: Users add and remove requests for the same CIDs during partitions and crashes.
choose:
  consensus: [crdt, crdt, raft]
  peers: [3, 3, 4]
duration: 3m
pins: 0
rmin: 1
userChanges: 60
userChangeKinds: [claim, unpin, request, request, remove-request, remove-request, remove-request]
faults: 8
faultKinds: [partition, one-way-cut, delay, stop, kill, power-loss, silent-power-loss, disk-full]
repairAfter: 10s
config:
  # Shorter than most partitions, so that pins expire before concurrent requests arrive.
  access: { unpin_after: 10s }
