import { CtlCommand } from '../../command.ts'
import { peerArg } from '../../arguments/flags.ts'
import { resolvePeer } from '../../arguments/peer-argument.ts'

export class PeersRmCommand extends CtlCommand {
  static override summary = 'Remove a peer from a cluster with Raft'
  static override description = `
Removes a peer from a cluster with the Raft consensus. The peer then shuts down. The other
peers should be up, or they keep the removed one in their lists.

With CRDT, the default consensus, there is no member list: move the pins of the peer with
"peers drain", then stop its daemon.
`
  static override usage = '<peer>'
  static override args = { peer: peerArg }

  async run(): Promise<number> {
    const { args } = this.input(PeersRmCommand)
    return this.ask(async (client) => client.peerRemove(await resolvePeer(client, args.peer)))
  }
}
