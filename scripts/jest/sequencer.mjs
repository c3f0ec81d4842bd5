// Starts slow test files first, so that no worker is still busy with one after the others have finished. Without the
// durations of an earlier run, as in CI, Jest sorts by file size, but many slow end-to-end files have only a few lines.
import { relative } from 'node:path'
import Sequencer from '@jest/test-sequencer'

/** Slowest first. The final pattern matches the unit tests. */
const ORDER = [
  /^e2e\/docs\/guide\./,
  /^e2e\/(simulator|docs|erasure)\/|^e2e\/.*\/(quickstart|partition|replica-health|replication|public-network)\./,
  /^e2e\/(faults|cluster|interop)\//,
  /^e2e\//,
  /^/
]

export default class extends Sequencer {
  sort(tests) {
    const sorted = super.sort(tests)
    if (sorted.every(({ duration }) => duration !== undefined)) return sorted
    const rank = ({ path, context }) => ORDER.findIndex((each) => each.test(relative(context.config.rootDir, path)))
    return sorted.toSorted((a, b) => rank(a) - rank(b))
  }
}
