import { bool, duration, ExitError } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { optionalPeerArg, refuseTogether } from '../../arguments/flags.ts'
import { schedulingPrinter } from '../../output/operator.ts'
import { resolvePeer } from '../../arguments/peer-argument.ts'
import { namesFor } from '../../peer-names.ts'
import { warnOfOutage } from '../../output/health/safety.ts'

export class PeersMaintenanceCommand extends CtlCommand {
  static override summary = 'Prevent repinning while a peer is down for maintenance'
  static override description = `
While a peer is under maintenance, you can stop it without causing the
cluster to reallocate its pins. Set a duration with --for.

Without an argument, the command lists the peers that are under maintenance,
cordoned or drained.
`
  static override usage = '[peer]'
  static override flags = {
    for: duration({ summary: 'duration of the maintenance, such as 2h (0s for no limit)' }),
    cancel: bool({ summary: 'end the maintenance' })
  }
  static override args = { peer: optionalPeerArg }

  async run(): Promise<number> {
    const { args, flags, given } = this.input(PeersMaintenanceCommand)
    refuseTogether(given, 'cancel', ['for'])
    return this.ask(async (client, output) => {
      if (args.peer === undefined) {
        if (given.size > 0) throw new ExitError('error : --for and --cancel require a peer')
        const schedulingStates = await client.schedulingStates()
        return output.printEach(schedulingPrinter(await namesFor(client, output)), schedulingStates)
      }
      const peer = await resolvePeer(client, args.peer)
      if (flags.cancel) return client.peerUncordon(peer, 'maintenance')
      await warnOfOutage(client, peer, this.context.stderr)
      const schedulingState = await client.peerMaintenance(peer, flags.for > 0 ? { for: flags.for } : {})
      output.print(schedulingPrinter(await namesFor(client, output)), schedulingState)
    })
  }
}
