import type { HealthCheck } from '@ipfs-cluster/api'
import { ExitError, string } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { checkPrinter, summaryOf } from '../../output/checks.ts'

/** Exit statuses of monitoring plugins (https://www.monitoring-plugins.org/doc/guidelines.html), the worst last. */
const STATUSES = { ok: 0, unknown: 3, warning: 1, critical: 2 } as const
type State = keyof typeof STATUSES
const SEVERITY = Object.keys(STATUSES) as State[]

export class HealthChecksCommand extends CtlCommand {
  static override summary = 'Check the cluster for problems'
  static override description = `
Runs named checks: lost replicas of pins, peers that are gone, full disks, wrong clocks and others.
Each has its state, since when, and what to do. The first line is a summary.

The exit status is that of Nagios plugins: 0 if all is well, 1 for warnings, 2 for critical
problems, and 3 if the peer cannot tell or cannot be reached.
`
  static override flags = {
    ignore: string({ summary: 'names of checks to leave out, separated by commas' })
  }

  async run(): Promise<number> {
    const { flags } = this.input(HealthChecksCommand)
    const ignored = flags.ignore === '' ? [] : flags.ignore.split(',').map((name) => name.trim())
    let status: number = STATUSES.unknown
    await this.ask(async (client, output) => {
      await requireExtended(client, 'check the cluster', STATUSES.unknown)
      const all = await client.healthChecks()
      const names = all.map(({ name }) => name)
      const wrong = ignored.find((name) => !names.includes(name))
      if (wrong !== undefined) {
        const message = `error : there is no check ${JSON.stringify(wrong)}, but ${names.join(', ')}`
        throw new ExitError(message, STATUSES.unknown)
      }
      const checks = all.filter(({ name }) => !ignored.includes(name))
      if (output.encoding === 'text') output.raw(summaryOf(checks))
      output.printAll(checkPrinter, checks)
      status = STATUSES[worstOf(checks)]
    })
    return status
  }
}

function worstOf(checks: readonly HealthCheck[]): State {
  const ranks = checks.map(({ state }) => SEVERITY.findIndex((each) => each === state))
  // A state that this program does not know.
  if (ranks.includes(-1)) return 'unknown'
  return SEVERITY[Math.max(0, ...ranks)] ?? 'unknown'
}
