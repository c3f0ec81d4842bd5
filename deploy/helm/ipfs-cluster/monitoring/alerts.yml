# Alert rules for Prometheus: `rule_files` of its configuration, or `metrics.operator=true` of the Helm chart. The first group
# works with peers of the Go release as well. Each `job` that scrapes peers has `ipfs-cluster` in its name.
groups:
  - name: ipfs-cluster
    rules:
      - alert: IpfsClusterPeerDown
        expr: up{job=~".*ipfs-cluster.*"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} does not answer'
          action: 'Read its log. If it stays away for long: ipfs-cluster-ctl peers drain'
      - alert: IpfsClusterPeerRestarts
        expr: changes(process_start_time_seconds{job=~".*ipfs-cluster.*"}[30m]) > 2
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} restarted {{ $value }} times in 30 minutes'
          action: 'Read the end of its log before each start'
      - alert: IpfsClusterPinErrors
        expr: ipfscluster_pins_pin_error > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} pins fail on {{ $labels.instance }}'
          action: 'ipfs-cluster-ctl status --filter error'
      - alert: IpfsClusterPinsFailing
        expr: rate(ipfscluster_pins_pin_add_errors[15m]) / rate(ipfscluster_pins_pin_add[15m]) > 0.5
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'More than half of the pin requests of {{ $labels.instance }} fail'
          action: 'ipfs-cluster-ctl status --filter error'
      - alert: IpfsClusterQueueGrows
        expr: ipfscluster_pins_pin_queued > 1000 and deriv(ipfscluster_pins_pin_queued[1h]) > 0
        for: 2h
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} pins wait on {{ $labels.instance }}, and more are added than done'
          action: 'Add peers, or raise concurrent_pins if the IPFS node is not busy'
      - alert: IpfsClusterStorageFullSoon
        expr: predict_linear(ipfscluster_informer_disk[6h], 3 * 86400) < 0 and ipfscluster_informer_disk > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: 'The IPFS node of {{ $labels.instance }} is full within three days'
          action: 'Collect garbage (ipfs-cluster-ctl ipfs gc), raise limits.storage (and StorageMax of a Kubo), or add peers'
      - alert: IpfsClusterFewFileDescriptors
        expr: process_open_fds{job=~".*ipfs-cluster.*"} / process_max_fds > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors'
          action: 'Raise its limit (LimitNOFILE, ulimit -n)'
  - name: ipfs-cluster-safety
    rules:
      - alert: IpfsClusterPinsUnavailable
        expr: max by (job) (ipfscluster_pins_unavailable) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} pins are held by no IPFS node, or cannot be read'
          action: 'Start the peers and IPFS nodes that are down. The pins: ipfs-cluster-ctl pin ls --replicas unavailable'
      - alert: IpfsClusterPinsUnderReplicated
        expr: max by (job) (ipfscluster_pins_under_replicated) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} pins have fewer replicas than their minimum'
          action: 'See ipfs-cluster-ctl overview. The pins: ipfs-cluster-ctl pin ls --replicas under_replicated'
      - alert: IpfsClusterPinsUncertain
        expr: min by (job) (ipfscluster_pins_uncertain) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: 'The replicas of {{ $value }} pins are unknown'
          action: 'See ipfs-cluster-ctl overview for peers that do not respond, or have a long queue'
      - alert: IpfsClusterErasureItemsLost
        expr: max by (job) (ipfscluster_erasure_items{state="lost"}) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} erasure-coded items cannot be read'
          action: 'Start the peers and IPFS nodes that are down. The items: ipfs-cluster-ctl ec ls --at-risk'
      - alert: IpfsClusterErasureItemsAtRisk
        expr: max by (job) (sum without (state) (ipfscluster_erasure_items{state=~"reduced|critical|unknown"})) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} erasure-coded items are not known to tolerate the promised losses'
          action: 'ipfs-cluster-ctl ec ls --at-risk. Crowded items need another peer'
      - alert: IpfsClusterPinsRetained
        expr: ipfscluster_pins_retained > 0
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} retains {{ $value }} pins that their allocated peers have not confirmed'
          action: 'ipfs-cluster-ctl peers release PEER lists them, and status --why CID has the reason'
      - alert: IpfsClusterStorageFull
        expr: ipfscluster_ipfs_full == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'The IPFS node of {{ $labels.instance }} is full, and writes are failing'
          action: 'Free disk space, raise limits.storage, or add a peer'
      - alert: IpfsClusterDatastoreDiskLow
        expr: ipfscluster_datastore_free_bytes < 512 * 1024 * 1024
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: 'The disk of the datastore of {{ $labels.instance }} has {{ $value | humanize1024 }}B free'
          action: 'Free disk space: the peer cannot store changes of the pinset without it'
      - alert: IpfsClusterRepairStuck
        expr: max by (job) (ipfscluster_repair_pins{state="failed"}) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: 'No peer can take {{ $value }} pins that lost a copy'
          action: 'Add peers or space'
      - alert: IpfsClusterPinStuck
        expr: ipfscluster_pins_oldest_queued_timestamp_seconds > 0 and time() - ipfscluster_pins_oldest_queued_timestamp_seconds > 6 * 3600
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'A pin has been waiting on {{ $labels.instance }} for more than six hours'
          action: 'ipfs-cluster-ctl status --filter queued, then ipfs-cluster-ctl status --why CID'
      - alert: IpfsClusterPeerBehind
        expr: ipfscluster_crdt_highest_height - ipfscluster_crdt_height > 100
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} lacks changes of {{ $value }} heights'
          action: 'Start the peer that made them, and see the log for the changes that no peer has'
      - alert: IpfsClusterNotReady
        expr: ipfscluster_ready == 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} runs and is not ready'
          action: 'ipfs-cluster-service doctor'
      - alert: IpfsClusterSlowDisk
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(ipfscluster_datastore_commit_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'One in a hundred writes of {{ $labels.instance }} takes {{ $value }} s'
          action: 'Move the directory of the peer to a faster disk'
      - alert: IpfsClusterEventLoopBlocked
        expr: nodejs_eventloop_lag_p99_seconds{job=~".*ipfs-cluster.*"} > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} answers late: its event loop is blocked for {{ $value }} s'
          action: 'Give it more processor time'
