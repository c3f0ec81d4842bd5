import {
  clusterChecks,
  comparisons,
  deadlinesCheck,
  peerChecks
} from '@ipfs-cluster/core/internal-do-not-import/health'
import type { PeerCheck } from '@ipfs-cluster/core/internal-do-not-import/health'

const HEADING = `# Health checks

<!-- Generated from packages/core/src/health by npm run docs. Do not edit. -->

\`ipfs-cluster-ctl health checks\` and \`GET /health/checks\` run these checks on the entire cluster. A failed check names the
affected peers and suggests a fix. To also print the checks that pass, add \`--all\`.

The [severity](../how-to/monitoring.md) is the worst state that a check reports. Any check is \`unknown\` while the peer lacks the data to run it, for
example while an IPFS node is down.
`

/** The reference page of the health checks. */
export function healthChecksPage(): string {
  return [
    HEADING,
    section('Checks of the cluster', [...clusterChecks, ...comparisons]),
    section('Checks of each peer', [...Object.values(peerChecks), deadlinesCheck])
  ].join('\n')
}

function section(title: string, checks: readonly Pick<PeerCheck, 'name' | 'ok' | 'severity'>[]): string {
  const rows = checks
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, ok, severity }) => {
      const condition = `${ok.charAt(0).toUpperCase()}${ok.slice(1)}.`
      return `| \`${name}\` | ${condition} | ${typeof severity === 'string' ? severity : 'critical'} |\n`
    })
  return `## ${title}\n\n| Check | Passes if | Severity |\n| - | - | - |\n${rows.join('')}`
}
