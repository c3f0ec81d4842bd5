import { Histories } from '@ipfs-cluster/api'
import type { HistoryInfo } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import type { Cell, Columns, Printer } from '../../output/printer.ts'
import { humanSize } from '../../output/text/humanize.ts'

const COLUMNS: Columns = { SET: 'fixed', KEEP: 'fixed', STATE: 'fixed', 'BASE CHANGES': 'fixed', 'BASE SIZE': 'fixed' }

const printer: Printer<Histories> = {
  json: Histories.toJSON,
  view({ pinset, records }) {
    const sets = Object.entries({ ...(pinset && { pinset }), records })
    return [
      { columns: COLUMNS, rows: sets.map(([name, history]) => [name, ...cellsOf(history)]) },
      ...sets.flatMap(([name, history]) => problemsOf(history).map((problem) => `${name}: ${problem}`))
    ]
  }
}

export class StateHistoryCommand extends CtlCommand {
  static override summary = 'Show the state of history compaction'
  static override description = `
Shows how long the contacted peer keeps old changes to the pinset and the
records, and the size of the base that summarizes them. The state is "full" if
the peer has deleted no changes, "pruned" if it lacks old ones, and "joining"
while it catches up from the base of another peer.

Below the table, the command lists the causes of a failing "history" check.
`

  async run(): Promise<number> {
    this.input(StateHistoryCommand)
    return this.ask(async (client, output) => {
      await requireExtended(client, 'compact its history')
      const { history } = await client.sync()
      if (history === undefined) throw new ExitError('error : the peer cannot read its history. Check its disk and log')
      output.print(printer, history)
    })
  }
}

function cellsOf({ keep, pruned, joining, baseChanges, baseBytes }: HistoryInfo): Cell[] {
  const state = pruned ? 'pruned' : 'full'
  return [keep, joining ? 'joining' : state, baseChanges, humanSize(BigInt(baseBytes))]
}

function problemsOf({ stranded, joinError, salvaged, compactionError, heldFor }: HistoryInfo): string[] {
  return [
    ...stranded.map((peer) => `the Go peer ${peer} cannot fetch old changes`),
    joinError,
    salvaged > 0 ? `unconfirmed entries from a damaged base: ${salvaged}` : '',
    compactionError && `compaction failed: ${compactionError}`,
    ...heldFor.map((peer) => `old changes are kept for ${peer}`)
  ].filter((problem) => problem !== '')
}
