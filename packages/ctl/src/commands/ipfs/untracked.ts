import { cidToText, UntrackedPin } from '@ipfs-cluster/api'
import { CtlCommand } from '../../command.ts'
import type { Columns, Printer } from '../../output/printer.ts'
import { namesFor } from '../../peer-names.ts'

const COLUMNS: Columns = { CID: 'id', PEER: 'text' }

export class IpfsUntrackedCommand extends CtlCommand {
  static override summary = 'List the pins of the IPFS nodes that the cluster does not manage'
  static override description = `
Lists the pins that are neither in the pinset nor in the trash, and removes
nothing. They can belong to another application that uses the IPFS node. Go
peers and peers that are down are omitted.

To manage such a pin with the cluster, run "pin add". To delete it, run
"ipfs pin rm" against its IPFS node.
`

  async run(): Promise<number> {
    return this.ask(async (client, output) => {
      const nameOf = await namesFor(client, output)
      const printer: Printer<UntrackedPin> = {
        json: UntrackedPin.toJSON,
        view: ({ cid, peer }) => [{ columns: COLUMNS, rows: [[cidToText(cid), nameOf(peer)]] }]
      }
      await output.printEach(printer, client.untracked())
    })
  }
}
