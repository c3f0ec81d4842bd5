description: Health counts no planned replica on a peer that cannot merge changes, even if its pinset has the right size.
peers: 2
pins: 0
duration: 2m
steps:
  - { at: 1s, do: pin, pin: 0, rmin: 2 }
  - { at: 20s, do: disk-full, peer: 1 }
  - { at: 21s, do: unpin, pin: 0 }
  - { at: 22s, do: pin, pin: 1, rmin: 2 }
