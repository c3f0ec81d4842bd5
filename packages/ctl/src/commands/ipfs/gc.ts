import { CtlCommand } from '../../command.ts'
import { localFlag } from '../../arguments/flags.ts'
import { repoGcPrinter } from '../../output/health.ts'

export class IpfsGcCommand extends CtlCommand {
  static override summary = 'Run garbage collection on the IPFS nodes'
  static override description = `
Deletes unpinned blocks from the IPFS node of every peer and lists the
deleted blocks. With --local, the command affects only the contacted peer.
`
  static override flags = { local: localFlag }

  async run(): Promise<number> {
    const { flags } = this.input(IpfsGcCommand)
    return this.ask(async (client, output) => output.print(repoGcPrinter, await client.repoGc(flags)))
  }
}
