import { bool } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { listMembers, withRetained } from '../../members.ts'
import { idPrinter } from '../../output/id.ts'
import { downPeerPrinter, memberPrinter } from '../../output/member.ts'
import { ifOffered } from '../../peer-names.ts'

export class PeersLsCommand extends CtlCommand {
  static override summary = 'List the peers of the cluster'
  static override description = `
Shows the ID, addresses and IPFS node of each peer. With --all, the list
includes peers that went down in the last 30 days, and all trusted IDs.

With "--enc table", the command prints one row per peer and always includes
peers that are down.
`
  static override flags = { all: bool({ summary: 'include peers that are down' }) }

  async run(): Promise<number> {
    const { flags } = this.input(PeersLsCommand)
    return this.ask(async (client, output) => {
      if (output.isTable) return output.printAll(memberPrinter, await withRetained(client, await listMembers(client)))
      await output.printEach(idPrinter, client.peers())
      if (!flags.all) return
      const known = await ifOffered(client.knownPeers())
      if (known === undefined) this.context.stderr.write('warning: this peer does not list peers that are down\n')
      for (const peer of known ?? []) if (peer.isDown || peer.isUnknown) output.print(downPeerPrinter, peer)
    })
  }
}
