description: A peer reports a pin as healthy if a power loss has restored the record of its earlier failure.
peers: 1
seeds: 4
pins: 0
rmin: 1
duration: 7m50s
steps:
  - { at: 1s, do: ipfs-full, for: 7m15s }
  - { at: 2s, do: pin, pin: 0 }
  - { at: 7m45s, do: power-loss, for: 1s }
