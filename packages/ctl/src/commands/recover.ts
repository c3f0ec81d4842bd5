import { arg } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../command.ts'
import { localFlag } from '../arguments/flags.ts'
import { statusPrinter } from '../output/status.ts'
import { namesFor } from '../peer-names.ts'
import { readCid } from '../arguments/parse.ts'

export class RecoverCommand extends CtlCommand {
  static override summary = 'Retry failed pin and unpin operations'
  static override description = `
Retries the failed operations for one CID, or for all pins if you omit the
CID. The command prints the resulting status. With --local, only the
contacted peer retries.
`
  static override usage = '[CID]'
  static override flags = { local: localFlag }
  static override args = { cid: arg({ description: 'CID of a pin' }) }

  async run(): Promise<number> {
    const { args, flags } = this.input(RecoverCommand)
    const { cid } = args
    return this.ask(async (client, output) => {
      const nameOf = await namesFor(client, output)
      if (cid !== undefined && cid !== '') {
        output.print(
          statusPrinter(nameOf, flags.local ? 'local' : 'all'),
          await client.recover(readCid(cid, 'parsing cid'), flags)
        )
      } else {
        await output.printEach(statusPrinter(nameOf, flags.local ? 'local' : 'filtered'), client.recoverAll(flags))
      }
    })
  }
}
