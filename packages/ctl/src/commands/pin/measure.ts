import { arg } from '@ipfs-cluster/cli-kit'
import { readCid } from '../../arguments/parse.ts'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { sizedPinPrinter } from '../../output/pin.ts'
import { namesFor } from '../../peer-names.ts'

export class PinMeasureCommand extends CtlCommand {
  static override summary = 'Measure pins of unknown size'
  static override description = `
Peers record the size of new content, and slowly measure older pins, such as
those of a cluster that ran the Go release. This command does so at full speed.

Without a CID, the contacted peer measures the pins that it stores, and all
sharded pins. To measure the entire pinset, run the command on each peer.

With a CID, the peer downloads replicated content that it does not store.
`
  static override usage = '[CID]'
  static override args = { cid: arg({ description: 'CID of a pin' }) }

  async run(): Promise<number> {
    const { args } = this.input(PinMeasureCommand)
    return this.ask(async (client, output) => {
      const cid = args.cid === undefined ? undefined : readCid(args.cid, 'parsing cid')
      await requireExtended(client, 'measure pins')
      await output.printEach(sizedPinPrinter(await namesFor(client, output)), client.measure(cid))
    })
  }
}
