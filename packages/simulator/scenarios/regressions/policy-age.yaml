description: After 90 days, an upload goes from three replicas to erasure coding, and every read succeeds.
peers: 6
duration: 30s
pins: 0
readInterval: 500ms
# Slow enough for several reads during the conversion.
latency: 50ms
policies:
  - { name: archive, redundancy: standard }
  - { name: hot, replicas: { min: 3, max: 3 }, after: { age: 90d, policy: archive } }
config:
  cluster: { state_sync_interval: 10s }
steps:
  - { at: 0s, do: add, pin: 0, policy: hot }
  - { at: 5s, do: clock-skew, peer: 0, by: 90d }
  - { at: 5s, do: clock-skew, peer: 1, by: 90d }
  - { at: 5s, do: clock-skew, peer: 2, by: 90d }
  - { at: 5s, do: clock-skew, peer: 3, by: 90d }
  - { at: 5s, do: clock-skew, peer: 4, by: 90d }
  - { at: 5s, do: clock-skew, peer: 5, by: 90d }
expect:
  transitions: { min: 1, max: 1 }
  failedReads: { max: 0 }
  unavailability: { max: 0 }
