description: Pins that are due together transition within the hourly budget.
peers: 3
duration: 10s
pins: 20
policies:
  - { name: old, replicas: { min: 1, max: 1 } }
  - { name: new, replicas: { min: 2, max: 2 }, after: { age: 10s, policy: old }, changes_per_hour: 720 }
defaultPolicy: new
config:
  cluster: { state_sync_interval: 10s }
expect:
  transitions: { min: 20, max: 20 }
