import { FAMILY_GROUPS } from '@ipfs-cluster/metrics/families'
import type { Family } from '@ipfs-cluster/metrics/families'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'
import { root } from './project.ts'

/** Alert rules for Prometheus. */
export const ALERTS = 'deploy/helm/ipfs-cluster/monitoring/alerts.yml'

export interface AlertRule {
  readonly alert: string
  readonly expr: string
  /** Time for which the expression has to be true, such as `5m`. */
  readonly for?: string
  readonly labels: { readonly severity: string }
  readonly annotations: { readonly summary: string; readonly action: string; readonly runbook: string }
}

interface AlertRules {
  readonly groups: readonly { readonly rules: readonly AlertRule[] }[]
}

const HEADING = `# Metrics

Generated from \`packages/metrics/src/families.ts\` and the alert rules by \`npm run docs\`.

A peer serves metrics for Prometheus at \`http://127.0.0.1:8888/metrics\` if it is started with \`daemon --stats\`, or if
\`observations.metrics.enable_stats\` is set in \`service.json\`; \`prometheus_endpoint\` is the address. There is no
authentication. Metrics of the Go release have the same names here, which is why some counters have no \`_total\`. Those that
begin with \`libp2p_\` come from js-libp2p.

\`\`\`yaml
scrape_configs:
  - job_name: ipfs-cluster
    static_configs:
      - targets: [peer1:8888, peer2:8888, peer3:8888]
\`\`\`

[Alert rules](../../${ALERTS}) and a
[Grafana dashboard](../../deploy/helm/ipfs-cluster/monitoring/dashboard.json) are in the repository. The
[Helm chart](../../deploy/helm/ipfs-cluster/README.md) installs the rules.
`

/** The reference page of the metrics and the alerts. */
export function metricsPage(): string {
  const groups = Object.entries(FAMILY_GROUPS).map(([question, families]) => {
    const rows = Object.entries(families).map(([name, family]) => familyRow(name, family))
    return `## ${question}\n\n| name | type | labels | meaning |\n|---|---|---|---|\n${rows.join('')}`
  })
  const alerts = readAlertRules().map(
    ({ alert, annotations: { summary, action }, for: duration = 'at once', labels: { severity } }) =>
      `| ${alert} | ${severity} | ${duration} | ${plain(summary)} | ${action} |\n`
  )
  const heading = '## Alerts\n\n| alert | severity | after | meaning | what to do |\n|---|---|---|---|---|\n'
  return [HEADING, ...groups, heading + alerts.join('')].join('\n')
}

export function readAlertRules(): readonly AlertRule[] {
  const { groups } = parse(readFileSync(join(root, ALERTS), 'utf8')) as AlertRules
  return groups.flatMap(({ rules }) => rules)
}

function familyRow(name: string, { type, labels = [], help, consensus }: Family): string {
  const only = consensus === undefined ? '' : ` With ${consensus === 'raft' ? 'Raft' : 'CRDT'} only.`
  return `| \`${name}\` | ${type} | ${labels.map((label) => `\`${label}\``).join(', ')} | ${help}${only} |\n`
}

/** Replaces the templates of a summary: `{{ $labels.instance }}` by "a peer", values by "N". */
function plain(summary: string): string {
  return summary.replace(/\{\{ \$labels\.instance \}\}/g, 'a peer').replace(/\{\{ \$value[^}]*\}\}/g, 'N')
}
