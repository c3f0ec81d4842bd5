import { CtlCommand } from '../command.ts'
import { listPeers, wordFor } from '../peer-names.ts'

/** Lists the peers for shell completion, which does not support names with spaces. */
export class PeerNamesCommand extends CtlCommand {
  static override summary = 'List the names of the peers'
  static override hidden = true

  async run(): Promise<number> {
    return this.ask(async (client, output) => {
      const peers = await listPeers(client, { signal: AbortSignal.timeout(COMPLETION_TIMEOUT) })
      for (const peer of peers) output.raw(`${wordFor(peer)}\n`)
    })
  }
}

/** Maximum time that a user waits for a completion, in milliseconds. */
const COMPLETION_TIMEOUT = 2000
