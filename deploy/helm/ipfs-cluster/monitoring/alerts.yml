# Prometheus alert rules. Add this file to `rule_files`, or set `metrics.operator=true` in the Helm chart.
# The name of the scrape job must contain `ipfs-cluster`. The first group also works with peers that run the Go release.
# docs/how-to/monitoring.md#severity defines the severities.
groups:
  - name: ipfs-cluster
    rules:
      - alert: IpfsClusterDown
        expr: count by (job) (up{job=~".*ipfs-cluster.*"}) unless count by (job) (up == 1 unless ipfscluster_ready == 0)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'No peer of {{ $labels.job }} is up and ready'
          action: 'Start the peers and their IPFS nodes.'
          runbook: docs/how-to/runbook.md#ipfsclusterdown
      # Peers that are drained or under maintenance may be stopped.
      - alert: IpfsClusterPeerDown
        expr: >-
          up{job=~".*ipfs-cluster.*"} == 0 unless on (job)
          count by (job) (up == 0) <= max by (job) (sum without (state) (ipfscluster_peers{state=~"maintenance|drain"}))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Prometheus cannot reach {{ $labels.instance }}'
          action: 'Check that the peer is running and that its metrics port is reachable.'
          runbook: docs/how-to/runbook.md#ipfsclusterpeerdown
      - alert: IpfsClusterPeerRestarts
        expr: changes(process_start_time_seconds{job=~".*ipfs-cluster.*"}[30m]) > 2
        labels: { severity: warning }
        annotations:
          summary: 'There were {{ $value }} restarts of {{ $labels.instance }} in 30 minutes'
          action: 'Check the log for errors before each restart.'
          runbook: docs/how-to/runbook.md#ipfsclusterpeerrestarts
      # Go peers do not report never-stored pins, and "unless" with a missing series excludes nothing.
      - alert: IpfsClusterPinErrors
        expr: (ipfscluster_pins_pin_error > 0 unless ipfscluster_pins_pin_error <= ipfscluster_pins_never_stored_errors) or ipfscluster_pins_by_status{status="unpin_error"} > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} pins have failed on {{ $labels.instance }}'
          action: 'Run "ipfs-cluster-ctl status --filter error" to see the errors.'
          runbook: docs/how-to/runbook.md#ipfsclusterpinerrors
      - alert: IpfsClusterPinsFailing
        expr: >-
          rate(ipfscluster_pins_pin_add_errors[15m]) / rate(ipfscluster_pins_pin_add[15m]) > 0.5
          unless sum_over_time(ipfscluster_pins_pin_error[15m]) <= sum_over_time(ipfscluster_pins_never_stored_errors[15m])
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'More than half of the pin requests on {{ $labels.instance }} are failing'
          action: 'Check that the IPFS node is running, connected, and not full.'
          runbook: docs/how-to/runbook.md#ipfsclusterpinsfailing
      - alert: IpfsClusterQueueGrows
        expr: ipfscluster_pins_pin_queued > 1000 and deriv(ipfscluster_pins_pin_queued[1h]) > 0
        for: 2h
        labels: { severity: info }
        annotations:
          summary: 'The pin queue on {{ $labels.instance }} has {{ $value }} pins and is growing'
          action: 'Add peers, or raise concurrent_pins if the IPFS node has spare capacity.'
          runbook: docs/how-to/runbook.md#ipfsclusterqueuegrows
      # The free space is 0 while the IPFS node is down, which is not a trend.
      - alert: IpfsClusterStorageFullSoon
        expr: predict_linear(ipfscluster_informer_disk[6h], 3 * 86400) < 0 and min_over_time(ipfscluster_informer_disk[6h]) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: 'The IPFS node of {{ $labels.instance }} is predicted to be full within 3 days'
          action: 'Run garbage collection, raise the storage limit, or add a peer.'
          runbook: docs/how-to/runbook.md#ipfsclusterstoragefullsoon
      - alert: IpfsClusterFewFileDescriptors
        expr: process_open_fds{job=~".*ipfs-cluster.*"} / process_max_fds > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'File descriptor usage on {{ $labels.instance }} is at {{ $value | humanizePercentage }} of the limit'
          action: 'Raise the file descriptor limit, and restart the peer.'
          runbook: docs/how-to/runbook.md#ipfsclusterfewfiledescriptors
  - name: ipfs-cluster-safety
    rules:
      - alert: IpfsClusterPinsUnavailable
        expr: max by (job) (ipfscluster_pins_unavailable) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} pins are unavailable'
          action: 'Start the peers and IPFS nodes that are down.'
          runbook: docs/how-to/runbook.md#ipfsclusterpinsunavailable
      - alert: IpfsClusterPinsUnderReplicated
        expr: max by (job) (ipfscluster_pins_under_replicated) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} pins are under-replicated'
          action: 'Start the peers that are down, or drain them to replace their replicas.'
          runbook: docs/how-to/runbook.md#ipfsclusterpinsunderreplicated
      - alert: IpfsClusterPinsUncertain
        expr: min by (job) (ipfscluster_pins_uncertain) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: 'The replica count of {{ $value }} pins is unknown'
          action: 'Check for peers that are unreachable or have a long pin queue.'
          runbook: docs/how-to/runbook.md#ipfsclusterpinsuncertain
      - alert: IpfsClusterErasurePinsLost
        expr: max by (job) (ipfscluster_erasure_pins{state="lost"}) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} erasure-coded pins are unreadable'
          action: 'Start the peers and IPFS nodes that are down.'
          runbook: docs/how-to/runbook.md#ipfsclustererasurepinslost
      - alert: IpfsClusterErasurePinsAtRisk
        expr: max by (job) (sum without (state) (ipfscluster_erasure_pins{state=~"reduced|critical|unknown"})) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} erasure-coded pins have reduced or unknown redundancy'
          action: 'Rebuild the missing shards, and add a peer if the cluster has too few.'
          runbook: docs/how-to/runbook.md#ipfsclustererasurepinsatrisk
      - alert: IpfsClusterPolicyViolated
        expr: max by (job, policy) (ipfscluster_policy_violations) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} pins or shards violate the placement policy {{ $labels.policy }}'
          action: 'Rebalance the cluster, and add eligible peers if there are too few.'
          runbook: docs/how-to/runbook.md#ipfsclusterpolicyviolated
      - alert: IpfsClusterPinsRetained
        expr: ipfscluster_pins_retained > 0
        for: 6h
        labels: { severity: info }
        annotations:
          summary: '{{ $value }} moved pins are still retained on {{ $labels.instance }}'
          action: 'Check why the new peers have not pinned the content.'
          runbook: docs/how-to/runbook.md#ipfsclusterpinsretained
      - alert: IpfsClusterStorageFull
        expr: ipfscluster_ipfs_full == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The IPFS node of {{ $labels.instance }} is full, and accepts no new content'
          action: 'Free disk space, raise limits.storage, or add a peer.'
          runbook: docs/how-to/runbook.md#ipfsclusterstoragefull
      - alert: IpfsClusterDatastoreDiskLow
        expr: ipfscluster_datastore_free_bytes < 1024 * 1024 * 1024
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The datastore disk of {{ $labels.instance }} has only {{ $value | humanize1024 }}B free'
          action: 'Free disk space. The peer cannot store pinset changes on a full disk.'
          runbook: docs/how-to/runbook.md#ipfsclusterdatastoredisklow
      - alert: IpfsClusterRepairStuck
        expr: max by (job) (ipfscluster_repair_pins{state="failed"}) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: 'Repair cannot find a peer for {{ $value }} pins'
          action: 'Add a peer, or free disk space on the existing peers.'
          runbook: docs/how-to/runbook.md#ipfsclusterrepairstuck
      - alert: IpfsClusterPinStuck
        expr: >-
          ipfscluster_pins_oldest_queued_timestamp_seconds > 0 and time() - ipfscluster_pins_oldest_queued_timestamp_seconds > 6 * 3600
          unless ipfscluster_pins_pin_queued <= ipfscluster_pins_never_stored
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'A pin has been queued on {{ $labels.instance }} for more than 6 hours'
          action: 'Check that the IPFS node is up, and look for large pins that block the queue.'
          runbook: docs/how-to/runbook.md#ipfsclusterpinstuck
      - alert: IpfsClusterPeerBehind
        expr: ipfscluster_crdt_highest_height - ipfscluster_crdt_height > 100
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The pinset on {{ $labels.instance }} is at least {{ $value }} changes behind'
          action: 'Start the peers that are down, and check the log for sync errors.'
          runbook: docs/how-to/runbook.md#ipfsclusterpeerbehind
      - alert: IpfsClusterNotReady
        expr: ipfscluster_ready == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The readiness check is failing on {{ $labels.instance }}'
          action: 'Run "ipfs-cluster-ctl health ready" on the peer to see the reason.'
          runbook: docs/how-to/runbook.md#ipfsclusternotready
      - alert: IpfsClusterRecordsIncomplete
        expr: ipfscluster_records_incomplete == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} rejects all tokens, because its records are incomplete'
          action: 'Check the disk of the peer, and start the peers that are down.'
          runbook: docs/how-to/runbook.md#ipfsclusterrecordsincomplete
      - alert: IpfsClusterPinsetLoss
        expr: ipfscluster_health_check{check="loss"} == 1
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has lost pinset data'
          action: 'Start the peers that are down, or restore the pinset from a backup.'
          runbook: docs/how-to/runbook.md#ipfsclusterpinsetloss
      - alert: IpfsClusterHistoryUnavailable
        expr: ipfscluster_history_fault{fault=~"stranded|join|salvaged"} == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} reports that old changes are unavailable ({{ $labels.fault }})'
          action: 'Run "ipfs-cluster-ctl health checks --history" on the peer, and start the peers that are down.'
          runbook: docs/how-to/runbook.md#ipfsclusterhistoryunavailable
      - alert: IpfsClusterSlowDisk
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(ipfscluster_datastore_commit_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: { severity: info }
        annotations:
          summary: 'The p99 datastore write latency on {{ $labels.instance }} is {{ $value }} seconds'
          action: 'Reduce the load on the disk, or move the peer directory to a faster disk.'
          runbook: docs/how-to/runbook.md#ipfsclusterslowdisk
      - alert: IpfsClusterEventLoopBlocked
        expr: nodejs_eventloop_lag_p99_seconds{job=~".*ipfs-cluster.*"} > 0.5
        for: 10m
        labels: { severity: info }
        annotations:
          summary: 'The p99 event loop lag on {{ $labels.instance }} is {{ $value }} seconds'
          action: 'Give the peer more CPU, or reduce its API load.'
          runbook: docs/how-to/runbook.md#ipfsclustereventloopblocked
      - alert: IpfsClusterCertificateExpiresSoon
        expr: ipfscluster_deadline_timestamp_seconds{kind="certificate"} > time() and ipfscluster_deadline_warning_timestamp_seconds <= time()
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The TLS certificate {{ $labels.name }} on {{ $labels.instance }} expires soon, or its files are invalid'
          action: 'Replace the certificate and key files. The peer reloads them without a restart.'
          runbook: docs/how-to/runbook.md#ipfsclustercertificateexpiressoon
      - alert: IpfsClusterCertificateExpired
        expr: ipfscluster_deadline_timestamp_seconds{kind="certificate"} <= time()
        labels: { severity: critical }
        annotations:
          summary: 'The TLS certificate {{ $labels.name }} on {{ $labels.instance }} has expired'
          action: 'Replace the certificate and key files. The peer reloads them without a restart.'
          runbook: docs/how-to/runbook.md#ipfsclustercertificateexpired
      - alert: IpfsClusterTokenExpiresSoon
        expr: min by (job, name) (ipfscluster_deadline_warning_timestamp_seconds{kind="token"}) <= time()
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The token {{ $labels.name }} is in use, and expires soon or has expired'
          action: 'Give its client a new token, and revoke the old one.'
          runbook: docs/how-to/runbook.md#ipfsclustertokenexpiressoon
      - alert: IpfsClusterAliasStale
        expr: max by (job, name) (ipfscluster_deadline_warning_timestamp_seconds{kind="alias"}) <= time()
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The last successful run of the alias {{ $labels.name }} is older than its maximum age'
          action: 'Check the job that updates the alias.'
          runbook: docs/how-to/runbook.md#ipfsclusteraliasstale
      # The last two rules cover the health checks that have no rule of their own.
      - alert: IpfsClusterCheckCritical
        expr: max by (job, check) (ipfscluster_health_check{state="critical", check!~"replicas|shards|records|loss|history|deadlines"}) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'The health check {{ $labels.check }} is critical'
          action: 'Run "ipfs-cluster-ctl health checks", and follow its advice.'
          runbook: docs/how-to/runbook.md#ipfsclustercheckcritical
      - alert: IpfsClusterCheckWarning
        expr: max by (job, check) (ipfscluster_health_check{state="warning", check!~"replicas|shards|repair|policies|pins|queue|disk|deadlines"}) == 1 unless on (job, check) label_replace(ipfscluster_ipfs_full == 1, "check", "capacity", "", "") or (max by (job, check) (ipfscluster_health_check{state="warning", check="replicas"}) == 1 unless on (job) ipfscluster_pins_under_replicated > 0)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The health check {{ $labels.check }} reports a warning'
          action: 'Run "ipfs-cluster-ctl health checks", and follow its advice.'
          runbook: docs/how-to/runbook.md#ipfsclustercheckwarning
