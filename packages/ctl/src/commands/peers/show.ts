import { ExitError } from '@ipfs-cluster/cli-kit'
import { peerArg } from '../../arguments/flags.ts'
import { resolvePeer } from '../../arguments/peer-argument.ts'
import { CtlCommand } from '../../command.ts'
import { listMembers } from '../../members.ts'
import { memberDetailsPrinter } from '../../output/member.ts'
import { ifOffered } from '../../peer-names.ts'

export class PeersShowCommand extends CtlCommand {
  static override summary = 'Show the details of a peer'
  static override description = `
Shows the state, trust, tags, free space, version, addresses and IPFS node of
one peer. Specify the peer by its name, its ID or a unique prefix of its ID.

The pin count excludes pins that are allocated to every peer.
`
  static override usage = '<peer>'
  static override args = { peer: peerArg }

  async run(): Promise<number> {
    const { args } = this.input(PeersShowCommand)
    return this.ask(async (client, output) => {
      const peer = await resolvePeer(client, args.peer)
      const [members, overview] = await Promise.all([listMembers(client), ifOffered(client.overview())])
      const member = members.find((each) => each.peer === peer)
      if (member === undefined) {
        throw new ExitError(
          `error : the cluster has no peer ${peer}. To list the peers, run "ipfs-cluster-ctl peers ls".`
        )
      }
      const { trust, tags, retained } = overview?.peers.find(({ id }) => id === peer) ?? {}
      output.print(memberDetailsPrinter, { ...member, trust, tags, retained })
    })
  }
}
