import { CtlCommand } from '../../command.ts'
import { peerArg } from '../../arguments/flags.ts'
import { schedulingPrinter } from '../../output/operator.ts'
import { resolvePeer } from '../../arguments/peer-argument.ts'
import { namesFor } from '../../peer-names.ts'

export class PeersCordonCommand extends CtlCommand {
  static override summary = 'Stop allocating new pins to a peer'
  static override description = `
A cordoned peer keeps its existing pins but is not chosen for new
allocations. To undo this, run "peers uncordon".
`
  static override usage = '<peer>'
  static override args = { peer: peerArg }

  async run(): Promise<number> {
    const { args } = this.input(PeersCordonCommand)
    return this.ask(async (client, output) => {
      const schedulingState = await client.peerCordon(await resolvePeer(client, args.peer))
      output.print(schedulingPrinter(await namesFor(client, output)), schedulingState)
    })
  }
}
