description: A peer frees content from its trash that was pinned again on other peers, even if it crashes before the release.
peers: 3
pins: 0
rmin: 1
rmax: 1
pinSize: 300MB
duration: 15s
trashRetention: 30s
repairAfter: 10s
recovery: 3m
sweep:
  consensus: [crdt, raft]
steps:
  - { at: 0s, do: pin, pin: 0, target: 0 }
  - { at: 5s, do: unpin, pin: 0 }
  - { at: 10s, do: pin, pin: 0, target: 1 }
  - { at: 10500ms, do: power-loss, for: 1s }
