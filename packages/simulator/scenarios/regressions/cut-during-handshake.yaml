description: A link that is cut during the handshake is not reported as a wrong cluster secret.
network: libp2p
peers: 2
pins: 0
latency: 200ms
duration: 40s
steps:
  - { at: 1s, do: kill, peer: 1, for: 1s }
  # The restarted peer has a TCP connection by then, but no greeting.
  - { at: 2400ms, do: partition, peer: 1 }
