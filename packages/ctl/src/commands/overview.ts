import { setTimeout as sleep } from 'node:timers/promises'
import type { Overview } from '@ipfs-cluster/api'
import { bool, ExitError, writeControl } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { CtlCommand } from '../command.ts'
import { overviewPrinter } from '../output/overview.ts'

/** Milliseconds between two requests with `--watch`. */
const POLL_INTERVAL = 2000
/** Moves the cursor to the first line of the terminal and clears everything below it. */
const CLEAR = '\u001b[H\u001b[J'

export class OverviewCommand extends CtlCommand {
  static override summary = 'Show the health of the cluster, and what to do next'
  static override description = `
Shows all peers with their IPFS nodes, pins and free space, how many pins have all of their
replicas, and the next steps if something is wrong.
`
  static override flags = { watch: bool({ summary: 'refresh every two seconds' }) }

  async run(): Promise<number> {
    const { flags } = this.input(OverviewCommand)
    const { stdout } = this.context
    return this.ask(async (client, output) => {
      for (;;) {
        const overview = await fetchOverview(client)
        if (flags.watch && stdout.isTTY === true) writeControl(stdout, CLEAR)
        output.print(overviewPrinter(Date.now()), overview)
        if (!flags.watch) return
        await sleep(POLL_INTERVAL)
      }
    })
  }
}

async function fetchOverview(client: ClusterClient): Promise<Overview> {
  try {
    return await client.overview()
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 404) throw error
    throw new ExitError(
      'error : this peer has no overview, as it runs another release: ask another peer with --host, or use "peers ls", "status" and "health alerts"'
    )
  }
}
