import { SyncProgressInfo } from '@ipfs-cluster/api'
import { bool, ExitError } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import type { Printer } from '../../output/printer.ts'

const printer: Printer<SyncProgressInfo> = {
  json: SyncProgressInfo.toJSON,
  view: ({ state, missing }) => [
    missing > 0
      ? 'The peer is still trying to fetch changes, and has not skipped those. Repeat this command in two minutes.'
      : `The peer no longer waits for lost changes. Pinset synchronization: ${state}.`
  ]
}

export class StateAcceptLossCommand extends CtlCommand {
  static override summary = 'Stop waiting for changes that no peer has'
  static override description = `
Makes the contacted peer skip the changes to the pinset and the records that
no connected peer can provide. A peer that has lost records then accepts
tokens again. If a skipped change arrives later, the peer still merges it.

A token works again if its revocation was lost. First start the peers that
are down. If they are permanently lost, run "backup restore" and repeat the
later revocations.
`
  static override flags = { force: bool({ summary: 'confirm that the missing changes are permanently lost' }) }

  async run(): Promise<number> {
    if (!this.input(StateAcceptLossCommand).flags.force)
      throw new ExitError('error : skipping lost changes can make revoked tokens work again. To confirm, add --force')
    return this.ask(async (client, output) => {
      await requireExtended(client, 'skip lost changes')
      output.print(printer, await client.syncGiveUp())
    })
  }
}
