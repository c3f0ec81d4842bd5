import { bool, duration } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { optionalPeerArg } from '../../arguments/flags.ts'
import { schedulingPrinter } from '../../output/operator.ts'
import { resolvePeer } from '../../arguments/peer-argument.ts'
import { namesFor } from '../../peer-names.ts'

export class PeersMaintenanceCommand extends CtlCommand {
  static override summary = 'Keep the pins of a peer while it is down'
  static override description = `
Puts a peer under maintenance: its pins are not allocated to others while it is down. Ends
after the duration of --for, or with --end. Without a peer, lists all peers that are under
maintenance, cordoned or drained.
`
  static override usage = '[peer]'
  static override flags = {
    for: duration({ summary: 'duration, such as 2h; 0s: until it is ended' }),
    end: bool({ summary: 'end the maintenance' })
  }
  static override args = { peer: optionalPeerArg }

  async run(): Promise<number> {
    const { args, flags } = this.exactInput(PeersMaintenanceCommand)
    return this.ask(async (client, output) => {
      if (args.peer === undefined) {
        const schedulingStates = await client.schedulingStates()
        return output.printAll(schedulingPrinter(await namesFor(client, output)), schedulingStates)
      }
      const peer = await resolvePeer(client, args.peer)
      if (flags.end) return client.peerUncordon(peer)
      const schedulingState = await client.peerMaintenance(peer, flags.for > 0 ? { for: flags.for } : {})
      output.print(schedulingPrinter(await namesFor(client, output)), schedulingState)
    })
  }
}
