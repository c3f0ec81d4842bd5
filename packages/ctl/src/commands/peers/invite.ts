import { escapeControls, Invitation } from '@ipfs-cluster/api'
import { bool, duration, strings } from '@ipfs-cluster/cli-kit'
import { readTags } from '../../arguments/tags.ts'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import type { Printer } from '../../output/printer.ts'

const invitationPrinter: Printer<Invitation> = {
  json: Invitation.toJSON,
  text: ({ command }) => `${escapeControls(command)}\n`
}

export class PeersInviteCommand extends CtlCommand {
  static override summary = 'Invite a new peer'
  static override description = `
Prints the command that creates a peer of this cluster on another machine. All
peers then trust the new one, without a restart. The inviting peer must be up
when you run that command.

An invitation works once. Keep it private even afterward: it contains the
cluster secret, with which anyone can read the pinset and all unencrypted
content. Until it is used, "token ls" lists it, and "token rm" cancels it.

A follower gets the pinset, but cannot change it. Followers require CRDT
consensus with a list of trusted peers, as in a production cluster.
`
  static override flags = {
    tag: strings({ form: 'pair', summary: 'tag of the new peer, such as region=us (repeatable)' }),
    address: strings({ summary: 'further multiaddress of this peer, such as its public one behind NAT (repeatable)' }),
    follower: bool({ summary: 'invite a read-only follower' }),
    'expire-in': duration({ default: '1h', summary: 'lifetime of the invitation, up to 7d' })
  }

  async run(): Promise<number> {
    const { flags } = this.input(PeersInviteCommand)
    const expiresIn = Math.max(0, Math.ceil(flags['expire-in'] / 1000))
    const settings = { tags: readTags(flags.tag), follower: flags.follower, expiresIn, addresses: flags.address }
    return this.ask(async (client, output) => {
      await requireExtended(client, 'invite peers')
      const invitation = await client.peerInvite(settings)
      const next = `Run this command on the new machine before ${invitation.expires.toString()}. Keep it private.`
      const summary = `Invitation ${invitation.id} has these addresses: ${invitation.addresses.join(', ')}. To add one, use --address.`
      for (const line of [...invitation.notes, next, summary]) this.context.stderr.write(`${escapeControls(line)}\n`)
      output.print(invitationPrinter, invitation)
    })
  }
}
