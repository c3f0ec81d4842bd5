import { setTimeout as sleep } from 'node:timers/promises'
import type { Overview } from '@ipfs-cluster/api'
import { bool, ExitError, isAnsiTerminal, string, writeControl } from '@ipfs-cluster/cli-kit'
import { hasCode } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { CtlCommand } from '../command.ts'
import { overviewPrinter } from '../output/health/overview.ts'

/** Milliseconds between two requests with `--watch`. */
const POLL_INTERVAL = 2000
/** Moves the cursor to the first line of the terminal and clears everything below it. */
const CLEAR = '\u001b[H\u001b[J'

export class OverviewCommand extends CtlCommand {
  static override summary = 'Show a summary of cluster health'
  static override description = `
Shows the state, pin count and free space of each peer, followed by any
problems and their fixes. The summary at the top counts the pins in these
groups:

  - on every peer: The pin is replicated to all trusted peers that are up.
  - healthy: The pin has all of its replicas.
  - accepted loss: All replicas exist, but lack blocks whose loss is accepted.
  - reduced redundancy: Some replicas are missing, but the minimum is met.
  - under-replicated: The pin has fewer replicas than its minimum.
  - unavailable: No replica is available.
  - not fetched yet: The pin was added by CID, and no peer has found its content.
  - unknown: Some peers have not reported their replicas.
`
  static override flags = {
    by: string({ helpValue: 'TAG', summary: 'group the peers by the value of a tag, such as region' }),
    watch: bool({ summary: 'refresh every two seconds' })
  }

  async run(): Promise<number> {
    const { flags } = this.input(OverviewCommand)
    const { stdout } = this.context
    return this.ask(async (client, output) => {
      for (;;) {
        const overview = await fetchOverview(client, flags.by || undefined)
        if (flags.watch && isAnsiTerminal(stdout)) writeControl(stdout, CLEAR)
        output.print(overviewPrinter(Date.now()), overview)
        if (!flags.watch) return
        await sleep(POLL_INTERVAL)
      }
    })
  }
}

async function fetchOverview(client: ClusterClient, by: string | undefined): Promise<Overview> {
  try {
    return await client.overview({ by })
  } catch (error) {
    if (!hasCode(error, 'ERR_NO_ROUTE')) throw error
    throw new ExitError(
      'error : this peer runs a release that does not support "overview". Select another peer with --host, or use "peers ls", "status" and "health alerts".'
    )
  }
}
