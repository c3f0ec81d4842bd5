description: The pins of a failed peer are repaired even if its clock was hours ahead.
peers: 3
pins: 0
duration: 1m
repairAfter: 10s
# The allocator prefers the first peer.
storage: [2TB, 1TB, 1TB]
steps:
  - { at: 1s, do: pin, pin: 0, rmin: 2 }
  - { at: 5s, do: clock-skew, by: 5h }
  - { at: 40s, do: destroy }
