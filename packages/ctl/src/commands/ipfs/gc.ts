import { escapeControls } from '@ipfs-cluster/api'
import { CtlCommand } from '../../command.ts'
import { localFlag } from '../../arguments/flags.ts'
import { repoGcPrinter } from '../../output/health.ts'
import { countOf, sizeOf } from '../../output/text/humanize.ts'

export class IpfsGcCommand extends CtlCommand {
  static override summary = 'Run garbage collection on the IPFS nodes'
  static override description = `
Deletes unpinned blocks from the IPFS node of every peer and lists the
deleted blocks. With --local, the command affects only the contacted peer.

Content in the trash stays pinned. To delete it too, first run "trash empty".
`
  static override flags = { local: localFlag }

  async run(): Promise<number> {
    const { flags } = this.input(IpfsGcCommand)
    return this.ask(async (client, output) => {
      const result = await client.repoGc(flags)
      output.print(repoGcPrinter, result)
      output.end()
      for (const { peer, peername, trash } of Object.values(result.peerMap)) {
        if (trash === undefined) continue
        this.context.stderr.write(
          `${escapeControls(peername || peer)}: the trash still holds ${countOf(trash.pins)} (${sizeOf(trash.bytes)}). ` +
            'To free the space, run "trash empty".\n'
        )
      }
    })
  }
}
