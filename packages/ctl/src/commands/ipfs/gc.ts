import { CtlCommand } from '../../command.ts'
import { localFlag } from '../../arguments/flags.ts'
import { repoGcPrinter } from '../../output/health.ts'

export class IpfsGcCommand extends CtlCommand {
  static override summary = 'Collect garbage on the IPFS nodes'
  static override description = `
Removes blocks that are not pinned from the IPFS nodes of all peers, and lists them. With
--local only on the contacted peer.
`
  static override flags = { local: localFlag }

  async run(): Promise<number> {
    const { flags } = this.input(IpfsGcCommand)
    return this.ask(async (client, output) => output.print(repoGcPrinter, await client.repoGc(flags)))
  }
}
