import { bool } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { peerArg } from '../../arguments/flags.ts'
import { resolvePeerAsGo } from '../../arguments/peer-argument.ts'
import { requireExtended } from '../../connection/extended.ts'
import { warnOfOutage } from '../../output/health/safety.ts'

export class PeersRmCommand extends CtlCommand {
  static override summary = 'Remove a peer from the cluster'
  static override description = `
Removes a peer. If it is still up, run "peers drain" first.

In a production cluster, or with --revoke, the peer is never trusted again,
and its pins move to the other peers. It can rejoin only with a new identity.
Only --revoke removes a running peer that has the last replica of a pin, or a
stopped one whose drain is incomplete. Keep that peer running, or start it
again, until its pins have other replicas.

Outside a production cluster and without --revoke, the replicas of the peer
are replaced only if cluster.disable_repinning is false.

With Raft consensus, the removed peer shuts down. Make sure that the other
peers are up, so that they all record the removal. If they are too few for a
quorum, the peer is neither removed nor revoked.

With CRDT consensus and without a revocation, the peer must be down. It then
no longer counts toward the majority that automatic removals need.
`
  static override usage = '<peer>'
  static override args = { peer: peerArg }
  static override flags = { revoke: bool({ summary: 'never trust the peer again' }) }

  async run(): Promise<number> {
    const { args, flags } = this.input(PeersRmCommand)
    return this.ask(async (client) => {
      if (flags.revoke) await requireExtended(client, 'revoke a peer')
      const peer = await resolvePeerAsGo(client, args.peer)
      if (flags.revoke) await warnOfOutage(client, peer, this.context.stderr)
      await client.peerRemove(peer, flags)
    })
  }
}
