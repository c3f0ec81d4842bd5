import { bool, ExitError, strings } from '@ipfs-cluster/cli-kit'
import { peerArg } from '../../arguments/flags.ts'
import { resolvePeers } from '../../arguments/peer-argument.ts'
import { readTags } from '../../arguments/tags.ts'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'

export class PeersSetCommand extends CtlCommand {
  static override summary = 'Tag or trust peers'
  static override description = `
Changes one or more peers. The change reaches all peers without a restart.

A tag overrides the one in the peer's configuration. To restore that one, pass
an empty value, as in "--tag region=". Existing pins stay where they are until
you run "rebalance".

Use --trust for a peer that has joined without an invitation. To withdraw
trust, run "peers rm --revoke". Peers that run the Go release ignore both:
edit their trusted_peers setting.

A trusted peer receives content. If it uses a public Kubo, that publishes it.
`
  static override usage = '<peer>...'
  static override strict = false
  static override takesNames = true
  static override args = { peer: peerArg }
  static override flags = {
    tag: strings({ form: 'key', summary: 'tag to set, such as region=eu (repeatable)' }),
    trust: bool({ summary: 'accept the changes of the peer' })
  }

  async run(): Promise<number> {
    const { argv, flags } = this.input(PeersSetCommand)
    const changes = { tags: readTags(flags.tag), trust: flags.trust }
    if (flags.tag.length === 0 && !flags.trust) throw new ExitError('error : specify --tag or --trust')
    return this.ask(async (client) => {
      await requireExtended(client, 'change peers')
      for (const peer of await resolvePeers(client, argv.length === 0 ? [''] : argv))
        await client.peerChange(peer, changes)
    })
  }
}
