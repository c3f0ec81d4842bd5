description: Peers converge on a history base with a gap, if only the base of a follower has the missing change.
peers: 2
followers: 1
history: [8s]
pins: 0
duration: 60s
steps:
  - { at: 1s, do: pin, pin: 0 }
  - { at: 5s, do: disk-full, peer: 1, for: 25s }
  - { at: 6s, do: rename, pin: 0 }
  - { at: 20s, do: pin, pin: 1 }
  - { at: 25s, do: disk-loss, peer: 0 }
expect:
  baseJoins: { min: 1 }
