import { CtlCommand } from '../../command.ts'
import { peerArg } from '../../arguments/flags.ts'
import { resolvePeer } from '../../arguments/peer-argument.ts'

export class PeersUncordonCommand extends CtlCommand {
  static override summary = 'Resume allocating pins to a peer'
  static override description = `
Makes a cordoned peer eligible for new pins again. The command also ends
maintenance and cancels a drain.
`
  static override usage = '<peer>'
  static override args = { peer: peerArg }

  async run(): Promise<number> {
    const { args } = this.input(PeersUncordonCommand)
    return this.ask(async (client) => client.peerUncordon(await resolvePeer(client, args.peer)))
  }
}
