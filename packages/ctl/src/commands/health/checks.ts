import { escapeControls } from '@ipfs-cluster/api'
import type { HealthCheck } from '@ipfs-cluster/api'
import { bool, ExitError, string } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { checksPrinter } from '../../output/health/checks.ts'
import { historyPrinter } from '../../output/health/history.ts'

/** Exit statuses of monitoring plugins (https://www.monitoring-plugins.org/doc/guidelines.html), the worst last. */
const STATUSES = { ok: 0, unknown: 3, warning: 1, critical: 2 } as const
type State = keyof typeof STATUSES
const SEVERITY = Object.keys(STATUSES) as State[]

export class HealthChecksCommand extends CtlCommand {
  static override summary = 'Check the cluster for problems'
  static override description = `
Checks for problems such as under-replicated pins, peers that are down, full
disks and clock skew. The first line is a summary. Each failed check shows
the problem, when it began, and how to fix it. With "--enc json", the output
is one object per problem, so a healthy cluster prints nothing.

The exit status follows the Nagios plugin convention: 0 for healthy, 1 for a
warning, 2 for a critical problem, and 3 if the result is unknown or the peer
is unreachable.

With --history, the command runs only the "history" check. It then shows how
long the contacted peer keeps old changes, the size of the base that
summarizes them, and the causes of its faults. The state is "full" if the peer
has deleted no changes, "pruned" if it lacks old ones, and "joining" while it
catches up from the base of another peer.
`
  static override flags = {
    all: bool({ summary: 'also list the checks that pass, except those of features that the cluster does not use' }),
    skip: string({ form: 'list', summary: 'names of checks to skip, separated by commas' }),
    history: bool({ summary: 'check only history compaction, and show its state on the contacted peer' })
  }

  async run(): Promise<number> {
    const { flags } = this.input(HealthChecksCommand)
    const skipped = flags.skip === '' ? [] : flags.skip.split(',').map((name) => name.trim())
    if (flags.history && (flags.all || skipped.length > 0))
      throw new ExitError('error : --history cannot be combined with --all or --skip', STATUSES.unknown)
    let status: number = STATUSES.unknown
    await this.ask(async (client, output) => {
      await requireExtended(client, 'check the cluster', STATUSES.unknown)
      const all = await client.healthChecks()
      if (flags.history) {
        const check = all.find(({ name }) => name === 'history')
        const { history } = await client.sync()
        if (check === undefined || history === undefined)
          throw new ExitError('error : the peer cannot read its history. Check its disk and log', STATUSES.unknown)
        output.print(historyPrinter, { check, history })
        status = this.#statusOf([check])
        return
      }
      const names = all.map(({ name }) => name)
      const wrong = skipped.find((name) => !names.includes(name))
      if (wrong !== undefined) {
        const message = `error : unknown check ${JSON.stringify(wrong)}. Valid checks: ${escapeControls(names.join(', '))}`
        throw new ExitError(message, STATUSES.unknown)
      }
      const checks = all.filter(({ name, disabled }) => !skipped.includes(name) && !disabled)
      output.print(checksPrinter(flags.all), checks)
      status = this.#statusOf(checks)
    })
    return status
  }

  #statusOf(checks: readonly HealthCheck[]): number {
    const worst = worstOf(checks)
    const problems = checks.filter(({ state }) => state === worst).map(({ name, text }) => `${name}: ${text}`)
    return worst === 'ok' ? STATUSES.ok : this.fail(`${worst}: ${problems.join('; ')}`, STATUSES[worst])
  }
}

function worstOf(checks: readonly HealthCheck[]): State {
  const ranks = checks.map(({ state }) => SEVERITY.findIndex((each) => each === state))
  // A newer peer can report a state that this version does not support.
  if (ranks.includes(-1)) return 'unknown'
  return SEVERITY[Math.max(0, ...ranks)] ?? 'unknown'
}
