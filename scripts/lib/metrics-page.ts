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

<!-- Generated from packages/lib/metrics/src/families.ts and the alert rules by npm run docs. Do not edit. -->

This reference lists the Prometheus metrics of a peer and the alerts that use them.

To enable metrics, start the peer with \`daemon --stats\`, or set \`observations.metrics.enable_stats\` in \`service.json\`.
The peer then serves them at \`http://127.0.0.1:8888/metrics\` without authentication. To scrape a peer from another
machine, change \`observations.metrics.prometheus_endpoint\`.

\`\`\`yaml
scrape_configs:
  - job_name: ipfs-cluster
    static_configs:
      - targets: [peer1:8888, peer2:8888, peer3:8888]
\`\`\`

Metrics that also exist in the Go release keep their names, so some counters have no \`_total\` suffix. Metrics that start
with \`libp2p_\` come from js-libp2p and are not listed here.

The repository includes [alert rules](../../${ALERTS}) and a
[Grafana dashboard](../../deploy/helm/ipfs-cluster/monitoring/dashboard.json). The
[Helm chart](../../deploy/helm/ipfs-cluster/README.md) can install the rules for you.
`

/** The reference page of the metrics and the alerts. */
export function metricsPage(): string {
  const groups = Object.entries(FAMILY_GROUPS).flatMap(([title, families]) => [
    `## ${title}\n`,
    ...Object.entries(families).map(([name, family]) => familyText(name, family))
  ])
  return [HEADING, ...groups, '## Alerts\n', ...readAlertRules().map(alertText)].join('\n')
}

export function readAlertRules(): readonly AlertRule[] {
  const { groups } = parse(readFileSync(join(root, ALERTS), 'utf8')) as AlertRules
  return groups.flatMap(({ rules }) => rules)
}

function familyText(name: string, { type, labels = [], help, consensus }: Family): string {
  const only = consensus === undefined ? '' : ` Available only with ${consensus === 'raft' ? 'Raft' : 'CRDT'}.`
  const labelLine = labels.length === 0 ? '' : `- Labels: ${labels.map((label) => `\`${label}\``).join(', ')}\n`
  return `### \`${name}\`\n\n${help}${only}\n\n- Type: ${type}\n${labelLine}`
}

function alertText({ alert, annotations: { summary, action }, for: duration, labels }: AlertRule): string {
  const meaning = plain(summary).replace(/^./, (first) => first.toUpperCase())
  const delay = duration === undefined ? 'immediately' : `after ${duration}`
  const link = `See the [runbook](../how-to/runbook.md#${alert.toLowerCase()}).`
  return `### ${alert}\n\n${meaning}.\n\n- Severity: ${labels.severity}\n- Fires: ${delay}\n- Action: ${action} ${link}\n`
}

/** Replaces the templates of a summary: `{{ $labels.instance }}` by "a peer", values by "N". */
function plain(summary: string): string {
  return summary
    .replace(/\{\{ \$labels\.instance \}\}/g, 'a peer')
    .replace(/\{\{ \$labels\.(\w+) \}\}/g, (_, label: string) => label.toUpperCase())
    .replace(/\{\{ \$value[^}]*\}\}/g, 'N')
    .replace(/\bNB\b/, 'N bytes')
}
