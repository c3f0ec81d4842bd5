description: An isolated peer with an outdated pinset does not remove a sharded pin that a user has requested again.
seed: 1144259661
peers: 3
duration: 3m
pins: 0
rmin: 1
userChanges: 60
userChangeKinds: [request, remove-request]
faults: 8
faultKinds: [partition, one-way-cut, delay, stop, kill, power-loss, silent-power-loss, disk-full]
repairAfter: 10s
config:
  # Shorter than most partitions, so that pins expire before concurrent requests arrive.
  access: { unpin_after: 10s }
