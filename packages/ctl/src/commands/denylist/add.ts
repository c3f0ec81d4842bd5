import { arg, bool, string } from '@ipfs-cluster/cli-kit'
import { readCid } from '../../arguments/parse.ts'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { denyResultPrinter } from '../../output/denylist.ts'

export class DenylistAddCommand extends CtlCommand {
  static override summary = 'Refuse to pin and to serve a CID'
  static override description = `
Adds a CID to the denylist of the cluster. The entry applies to all CIDs with
the same multihash. Trusted peers then reject new pins and downloads of the
content. Their embedded IPFS nodes neither serve, fetch nor announce it.

Existing pins stay unless you add --unpin. Kubo nodes and followers need the
file from "denylist export". To undo this command, run "denylist rm".
`
  static override args = { cid: arg({ description: 'CID to deny', required: true }) }
  static override flags = {
    reason: string({ summary: 'note for operators, such as a ticket number' }),
    unpin: bool({ summary: 'also remove the pins of the CID, including those of users, and skip the trash' })
  }

  async run(): Promise<number> {
    const { args, flags } = this.input(DenylistAddCommand)
    const cid = readCid(args.cid ?? '', 'parsing cid')
    return this.ask(async (client, output) => {
      await requireExtended(client, 'deny content')
      const options = { reason: flags.reason || undefined, unpin: flags.unpin }
      output.print(denyResultPrinter, await client.denylist.add(cid, options))
    })
  }
}
