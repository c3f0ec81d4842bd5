import { bool } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { peerArg } from '../../arguments/flags.ts'
import { schedulingPrinter } from '../../output/operator.ts'
import { resolvePeer } from '../../arguments/peer-argument.ts'
import { namesFor } from '../../peer-names.ts'

export class PeersCordonCommand extends CtlCommand {
  static override summary = 'Stop allocating new pins to a peer'
  static override description = `
A cordoned peer keeps its existing pins but is not chosen for new
allocations.
`
  static override usage = '<peer>'
  static override flags = {
    cancel: bool({ summary: 'allocate pins to the peer again' })
  }
  static override args = { peer: peerArg }

  async run(): Promise<number> {
    const { args, flags } = this.input(PeersCordonCommand)
    return this.ask(async (client, output) => {
      const peer = await resolvePeer(client, args.peer)
      if (flags.cancel) return client.peerUncordon(peer, 'cordon')
      const schedulingState = await client.peerCordon(peer)
      output.print(schedulingPrinter(await namesFor(client, output)), schedulingState)
    })
  }
}
