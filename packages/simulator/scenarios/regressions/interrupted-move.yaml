description: A move completes without repinning after the peer that started it restarts or is destroyed.
peers: 4
pins: 0
rmin: 1
rmax: 1
pinSize: 300MB
duration: 15s
repairAfter: 10s
recovery: 3m
config:
  cluster: { disable_repinning: true, repair: { release_after: 20s } }
sweep:
  consensus: [crdt, raft]
variants:
  kill:
    steps:
      - { at: 0s, do: pin, pin: 0, target: 1 }
      - { at: 5s, do: random-moves }
      - { at: 6s, do: kill }
  destroy:
    steps:
      - { at: 0s, do: pin, pin: 0, target: 1 }
      - { at: 5s, do: random-moves }
      - { at: 6s, do: destroy }
