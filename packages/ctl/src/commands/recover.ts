import { arg } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../command.ts'
import { localFlag } from '../arguments/flags.ts'
import { statusPrinter } from '../output/status.ts'
import { readCid } from '../arguments/parse.ts'

export class RecoverCommand extends CtlCommand {
  static override summary = 'Retry failed operations'
  static override description = `
Makes the peers retry failed pins and unpins, of one CID or of all. Prints the new status of
the items. With --local only on the contacted peer.
`
  static override usage = '[CID]'
  static override flags = { local: localFlag }
  static override args = { cid: arg({ description: 'CID of one item' }) }

  async run(): Promise<number> {
    const { args, flags } = this.input(RecoverCommand)
    const { cid } = args
    return this.ask(async (client, output) => {
      if (cid !== undefined && cid !== '') {
        output.print(statusPrinter, await client.recover(readCid(cid, 'parsing cid'), flags))
      } else {
        await output.printEach(statusPrinter, client.recoverAll(flags))
      }
    })
  }
}
