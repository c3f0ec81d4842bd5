import { CtlCommand } from '../../command.ts'
import { peerArg } from '../../arguments/flags.ts'
import { resolvePeer } from '../../arguments/peer-argument.ts'

export class PeersUncordonCommand extends CtlCommand {
  static override summary = 'Allocate pins to a peer again'
  static override description = `
Reverts "peers cordon". Also ends a maintenance or a drain.
`
  static override usage = '<peer>'
  static override args = { peer: peerArg }

  async run(): Promise<number> {
    const { args } = this.exactInput(PeersUncordonCommand)
    return this.ask(async (client) => client.peerUncordon(await resolvePeer(client, args.peer)))
  }
}
