import { expect, it } from '@jest/globals'
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { needs } from '../../scripts/jest/needs.ts'
import { ALERTS } from '../../scripts/lib/metrics-page.ts'
import { root } from '../../scripts/lib/project.ts'
import { queries, rules } from '../../scripts/test/monitoring.shared.ts'

needs('prometheus').describe('the alert rules and the dashboard', () => {
  it('are valid', () => {
    expect(execFileSync('promtool', ['check', 'rules', join(root, ALERTS)], { encoding: 'utf8' })).toContain('32 rules')
    // Grafana replaces its variables before it sends a query.
    const groups = [{ name: 'dashboard', rules: queries.map(([, expr], i) => ({ record: `query:${i}`, expr })) }]
    expect(promtool(['check', 'rules'], { groups })).toContain(`${queries.length} rules`)
  })
})

/** Series with one sample a minute, and the minute from which on the alert's expression is true. */
interface Fault {
  readonly series: Readonly<Record<string, string>>
  readonly since: number
}

const FAULTS: Readonly<Record<string, Fault>> = {
  IpfsClusterDown: { series: { up: '1x10 0x900' }, since: 11 },
  IpfsClusterPeerDown: { series: { up: '1x10 0x900' }, since: 11 },
  IpfsClusterPeerRestarts: { series: { process_start_time_seconds: '1x10 2x5 3x5 4x900' }, since: 23 },
  IpfsClusterPinErrors: { series: { ipfscluster_pins_pin_error: '0x10 1x900' }, since: 11 },
  IpfsClusterPinsFailing: {
    series: { ipfscluster_pins_pin_add_errors: '0x10 1+1x900', ipfscluster_pins_pin_add: '0x10 1+1x900' },
    since: 11
  },
  IpfsClusterQueueGrows: { series: { ipfscluster_pins_pin_queued: '0x10 1100+1x900' }, since: 11 },
  IpfsClusterStorageFullSoon: { series: { ipfscluster_informer_disk: '1000000-1000x900' }, since: 1 },
  IpfsClusterFewFileDescriptors: {
    series: { process_open_fds: '10x10 90x900', process_max_fds: '100x900' },
    since: 11
  },
  IpfsClusterPinsUnavailable: { series: { ipfscluster_pins_unavailable: '0x10 7x900' }, since: 11 },
  IpfsClusterPinsUnderReplicated: { series: { ipfscluster_pins_under_replicated: '0x10 7x900' }, since: 11 },
  IpfsClusterPinsUncertain: { series: { ipfscluster_pins_uncertain: '0x10 7x900' }, since: 11 },
  IpfsClusterErasurePinsLost: { series: { 'ipfscluster_erasure_pins{state="lost"}': '0x10 1x900' }, since: 11 },
  IpfsClusterErasurePinsAtRisk: {
    series: {
      'ipfscluster_erasure_pins{state="healthy"}': '5x900',
      'ipfscluster_erasure_pins{state="reduced"}': '0x10 1x900'
    },
    since: 11
  },
  IpfsClusterPolicyViolated: { series: { 'ipfscluster_policy_violations{policy="eu"}': '0x10 7x900' }, since: 11 },
  IpfsClusterPinsRetained: { series: { ipfscluster_pins_retained: '0x10 7x900' }, since: 11 },
  IpfsClusterStorageFull: { series: { ipfscluster_ipfs_full: '0x10 1x900' }, since: 11 },
  IpfsClusterDatastoreDiskLow: { series: { ipfscluster_datastore_free_bytes: '2000000000x10 1000000x900' }, since: 11 },
  IpfsClusterRepairStuck: { series: { 'ipfscluster_repair_pins{state="failed"}': '0x10 7x900' }, since: 11 },
  // Waiting since the first minute.
  IpfsClusterPinStuck: { series: { ipfscluster_pins_oldest_queued_timestamp_seconds: '60x900' }, since: 362 },
  IpfsClusterPeerBehind: {
    series: { ipfscluster_crdt_highest_height: '100x10 300x900', ipfscluster_crdt_height: '100x900' },
    since: 11
  },
  IpfsClusterNotReady: { series: { ipfscluster_ready: '1x10 0x900' }, since: 11 },
  IpfsClusterRecordsIncomplete: { series: { ipfscluster_records_incomplete: '0x10 1x900' }, since: 11 },
  IpfsClusterHistoryUnavailable: { series: { 'ipfscluster_history_fault{fault="join"}': '0x10 1x900' }, since: 11 },
  IpfsClusterSlowDisk: {
    series: {
      'ipfscluster_datastore_commit_duration_seconds_bucket{le="0.5"}': '0x900',
      'ipfscluster_datastore_commit_duration_seconds_bucket{le="2.5"}': '0x10 1+1x900',
      'ipfscluster_datastore_commit_duration_seconds_bucket{le="+Inf"}': '0x10 1+1x900'
    },
    since: 11
  },
  IpfsClusterEventLoopBlocked: { series: { nodejs_eventloop_lag_p99_seconds: '0x10 1x900' }, since: 11 },
  IpfsClusterPinsetLoss: { series: failingCheck('loss', 'critical'), since: 11 },
  IpfsClusterCertificateExpiresSoon: { series: deadline('certificate'), since: 11 },
  IpfsClusterCertificateExpired: { series: deadline('certificate'), since: 60 },
  IpfsClusterTokenExpiresSoon: { series: deadline('token'), since: 11 },
  IpfsClusterAliasStale: { series: deadline('alias'), since: 11 },
  IpfsClusterCheckCritical: { series: failingCheck('quorum', 'critical'), since: 11 },
  IpfsClusterCheckWarning: { series: failingCheck('ipfs', 'warning'), since: 11 }
}

/** Series of what is not a fault, by the alert that must ignore it. */
const NOT_FAULTS: Readonly<Record<string, Fault['series']>> = {
  IpfsClusterPeerDown: { up: '0x900', 'ipfscluster_peers{state="maintenance"}': '1x900' },
  IpfsClusterPinErrors: { ipfscluster_pins_pin_error: '2x900', ipfscluster_pins_never_stored_errors: '2x900' },
  IpfsClusterPinsFailing: {
    ipfscluster_pins_pin_add_errors: '0+1x900',
    ipfscluster_pins_pin_add: '0+1x900',
    ipfscluster_pins_pin_error: '1x900',
    ipfscluster_pins_never_stored_errors: '1x900'
  },
  IpfsClusterPinStuck: {
    ipfscluster_pins_oldest_queued_timestamp_seconds: '60x900',
    ipfscluster_pins_pin_queued: '5x900',
    ipfscluster_pins_never_stored: '5x900'
  },
  // Under-replicated pins have an alert of their own.
  IpfsClusterCheckWarning: { ...failingCheck('replicas', 'warning'), ipfscluster_pins_under_replicated: '1x900' },
  // An outage of the IPFS node.
  IpfsClusterStorageFullSoon: { ipfscluster_informer_disk: '1000x300 0x60 1000x540' }
}

needs('prometheus').describe('the alerts', () => {
  it('fire only after the fault has lasted for the configured duration', () => {
    const tests = rules.map(({ alert, for: duration = '0m' }) => {
      const { series, since } = FAULTS[alert] ?? { series: {}, since: 0 }
      const firesAt = since + minutes(duration)
      const firing = `count(ALERTS{alertname="${alert}",alertstate="firing"})`
      return {
        interval: '1m',
        input_series: inputSeries(series),
        promql_expr_test: [
          { expr: firing, eval_time: `${firesAt - 1}m`, exp_samples: [] },
          { expr: firing, eval_time: `${firesAt}m`, exp_samples: [{ labels: '{}', value: 1 }] }
        ]
      }
    })
    expect(tests).toHaveLength(32)
    const file = { rule_files: [join(root, ALERTS)], evaluation_interval: '1m', tests }
    expect(promtool(['test', 'rules'], file)).toContain('SUCCESS')
  })

  it('warn of the never-stored pins of a removed peer', () => {
    const series = { ...failingCheck('replicas', 'warning'), ipfscluster_pins_under_replicated: '0x900' }
    const expr = 'count(ALERTS{alertstate="firing",severity="warning",check="replicas"})'
    const test = {
      interval: '1m',
      input_series: inputSeries(series),
      promql_expr_test: [{ expr, eval_time: '30m', exp_samples: [{ labels: '{}', value: 1 }] }]
    }
    const file = { rule_files: [join(root, ALERTS)], evaluation_interval: '1m', tests: [test] }
    expect(promtool(['test', 'rules'], file)).toContain('SUCCESS')
  })

  it.each(Object.entries(NOT_FAULTS))('do not fire %s without a fault', (alert, series) => {
    const expr = `count_over_time(ALERTS{alertname="${alert}"}[900m])`
    const test = {
      interval: '1m',
      input_series: inputSeries(series),
      promql_expr_test: [{ expr, eval_time: '900m', exp_samples: [] }]
    }
    const file = { rule_files: [join(root, ALERTS)], evaluation_interval: '30m', tests: [test] }
    expect(promtool(['test', 'rules'], file)).toContain('SUCCESS')
  })
})

/** A health check that fails from minute 11 on. */
function failingCheck(check: string, state: string): Fault['series'] {
  return { [`ipfscluster_health_check{check="${check}",state="${state}"}`]: '_x11 1x900' }
}

/** A deadline at minute 60, with a warning from minute 11 on. */
function deadline(kind: string): Fault['series'] {
  return {
    [`ipfscluster_deadline_timestamp_seconds{kind="${kind}",name="a"}`]: '3600x900',
    [`ipfscluster_deadline_warning_timestamp_seconds{kind="${kind}",name="a"}`]: '660x900'
  }
}

function inputSeries(series: Fault['series']): unknown[] {
  return Object.entries(series).map(([name, values]) => ({ series: withSource(name), values }))
}

function minutes(duration: string): number {
  return Number.parseInt(duration, 10) * (duration.endsWith('h') ? 60 : 1)
}

/** Adds the labels of a scraped peer to a series. */
function withSource(series: string): string {
  const [name = '', labels = ''] = series.split(/[{}]/)
  return `${name}{${[labels, 'job="ipfs-cluster"', 'instance="a"'].filter(Boolean).join()}}`
}

/** Runs promtool on a file, which may be JSON. Returns its output, also if it fails. */
function promtool(args: readonly string[], content: unknown): string {
  const directory = mkdtempSync(join(tmpdir(), 'ipfs-cluster-rules-'))
  try {
    const file = join(directory, 'file.yml')
    writeFileSync(file, JSON.stringify(content))
    const { stdout, stderr } = spawnSync('promtool', [...args, file], { encoding: 'utf8' })
    return stdout + stderr
  } finally {
    rmSync(directory, { recursive: true })
  }
}
