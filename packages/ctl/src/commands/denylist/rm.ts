import { cidToText } from '@ipfs-cluster/api'
import { arg } from '@ipfs-cluster/cli-kit'
import { readCid } from '../../arguments/parse.ts'
import { CtlCommand } from '../../command.ts'

export class DenylistRmCommand extends CtlCommand {
  static override summary = 'Remove a CID from the denylist'
  static override description = `
Allows a CID again, unless a .deny file also denies it. Pins that "denylist add --unpin"
has removed are not restored.
`
  static override args = { cid: arg({ description: 'denied CID, in any encoding', required: true }) }

  async run(): Promise<number> {
    const cid = readCid(this.input(DenylistRmCommand).args.cid ?? '', 'parsing cid')
    return this.ask(async (client) => {
      await client.denylist.remove(cid)
      this.context.stderr.write(`Removed ${cidToText(cid)} from the denylist.\n`)
    })
  }
}
