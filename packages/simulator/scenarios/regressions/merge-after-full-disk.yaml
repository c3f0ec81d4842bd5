description: A peer completes a merge that failed on a full disk, even if no peer announces the change again.
peers: 3
pins: 0
duration: 40s
steps:
  - { at: 1s, do: pin, pin: 0 }
  - { at: 5s, do: stop, peer: 2 }
  - { at: 6s, do: disk-full, peer: 1 }
  - { at: 7s, do: pin, pin: 1 }
  - { at: 8s, do: disk-loss, peer: 0 }
