description: The removal of a sharded pin frees its shards, although every peer has lost the block that lists them.
peers: 2
pins: 0
duration: 60s
config:
  cluster: { state_sync_interval: 20s }
steps:
  - { at: 0s, do: add-sharded, pin: 0 }
  - { at: 10s, do: block-loss, peer: 0, for: 1s }
  - { at: 10s, do: block-loss, peer: 1, for: 1s }
  - { at: 20s, do: unpin, pin: 0 }
