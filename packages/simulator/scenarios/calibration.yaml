description: The workloads that the calibration test also runs on five real peers.
network: libp2p
peers: 5
latency: 1ms
warmup: 30s
duration: 1m
pins: 60
pinWindow: 50s
pinSize: 6B
rmin: 2
rmax: 2
repairAfter: 10s
# The allocator prefers peer 0, which fails.
storage: [11GB, 10GB, 10GB, 10GB, 10GB]
variants:
  idle: { pins: 0 }
  pins: {}
  # The failures are spread over the ping interval.
  repair-1: { pinWindow: 1s, duration: 90s, steps: [{ at: 5s, do: kill }, { at: 5s, do: ipfs-down }] }
  repair-2: { pinWindow: 1s, duration: 90s, steps: [{ at: 10s, do: kill }, { at: 10s, do: ipfs-down }] }
  repair-3: { pinWindow: 1s, duration: 90s, steps: [{ at: 15s, do: kill }, { at: 15s, do: ipfs-down }] }
