description: A transition does not override a change that a user makes on the other side of a partition.
peers: 2
duration: 70s
pins: 4
pinWindow: 1s
recovery: 3m
policies:
  - { name: old, replicas: { min: 1, max: 2 } }
  - { name: kept, replicas: { min: 1, max: 2 } }
  - { name: new, replicas: { min: 1, max: 2 }, after: { age: 10s, policy: old }, changes_per_hour: 10000 }
defaultPolicy: new
config:
  cluster: { state_sync_interval: 10s }
steps:
  - { at: 3s, do: partition }
  - { at: 4s, do: select-policy, pin: 0, policy: kept }
expect:
  transitions: { min: 4 }
