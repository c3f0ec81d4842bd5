import { CtlCommand } from '../../command.ts'
import { peerArg } from '../../arguments/flags.ts'
import { schedulingPrinter } from '../../output/operator.ts'
import { resolvePeer } from '../../arguments/peer-argument.ts'
import { namesFor } from '../../peer-names.ts'

export class PeersCordonCommand extends CtlCommand {
  static override summary = 'Stop allocating pins to a peer'
  static override description = `
The peer keeps its pins, and gets no new ones until "peers uncordon".
`
  static override usage = '<peer>'
  static override args = { peer: peerArg }

  async run(): Promise<number> {
    const { args } = this.exactInput(PeersCordonCommand)
    return this.ask(async (client, output) => {
      const schedulingState = await client.peerCordon(await resolvePeer(client, args.peer))
      output.print(schedulingPrinter(await namesFor(client, output)), schedulingState)
    })
  }
}
