description: Idle peers do not forward metrics that the publisher has already delivered.
network: libp2p
peers: 8
pins: 0
warmup: 45s
duration: 30s
expect:
  traffic: { max: 1500 }
