description: A peer that restarts without closing its connections receives pubsub messages again.
network: libp2p
peers: 3
pins: 0
duration: 100s
recovery: 10s
repairAfter: 10s
steps:
  - { at: 1s, do: silent-power-loss, peer: 2, for: 2s }
  - { at: 90s, do: pin, peer: 2, pin: 0 }
