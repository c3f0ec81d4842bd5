description: A disk fault that ends within the grace period moves nothing, and neither does an outage of all nodes.
variants:
  one disk: { steps: [{ at: 20s, do: ipfs-disk-dead, peer: 1, for: 110s }] }
  all disks: { steps: [{ at: 20s, do: shared-outage, of: disks, for: 3m }] }
  all nodes: { peers: 6, pins: 20, steps: [{ at: 20s, do: shared-outage, of: nodes, for: 3m }] }
peers: 4
pins: 8
pinWindow: 5s
rmax: 2
duration: 5m
repairAfter: 10s
expect:
  diskMoves: { max: 0 }
