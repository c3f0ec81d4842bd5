description: Large clusters on the model network. Each variant is slow, so select one with --variant.
network: model
variants:
  100-peers: { peers: 100, pins: 10000, pinWindow: 1s, duration: 1h, churn: 0.05 }
  300-peers: { peers: 300, pins: 0, duration: 5m }
