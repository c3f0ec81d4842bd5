import { CtlCommand } from '../../command.ts'
import { peerArg } from '../../arguments/flags.ts'
import { resolvePeerAsGo } from '../../arguments/peer-argument.ts'

export class PeersRmCommand extends CtlCommand {
  static override summary = 'Remove a peer from the cluster'
  static override description = `
Removes a peer from a cluster that uses Raft consensus. The removed peer then
shuts down. Make sure that the other peers are up, so that they all record
the removal.

Clusters that use CRDT consensus, the default, have no fixed membership. To
remove a peer from a CRDT cluster, run "peers drain" and then stop the peer.
Then run this command, which accepts any peer that is down. The peer no
longer counts toward the majority that automatic removals need.
`
  static override usage = '<peer>'
  static override args = { peer: peerArg }

  async run(): Promise<number> {
    const { args } = this.input(PeersRmCommand)
    return this.ask(async (client) => client.peerRemove(await resolvePeerAsGo(client, args.peer)))
  }
}
