import { cidToText, escapeControls } from '@ipfs-cluster/api'
import { arg, bool, ExitError, LiveLine, string } from '@ipfs-cluster/cli-kit'
import { readCid } from '../../arguments/parse.ts'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { EXIT } from '../../exit-status.ts'
import { denyResultPrinter } from '../../output/denylist.ts'
import { waitFor } from '../../wait/pin-wait.ts'

/** Milliseconds for which --unpin waits for the peers. */
const UNPIN_TIMEOUT = 60_000

export class DenylistAddCommand extends CtlCommand {
  static override summary = 'Refuse to pin and to serve a CID'
  static override description = `
Adds a CID to the denylist of the cluster. The entry applies to all CIDs with
the same multihash. Trusted peers then reject new pins and downloads of the
content. Their embedded IPFS nodes neither serve, fetch nor announce it.

Existing pins stay unless you add --unpin, which waits up to a minute until
all trusted peers have unpinned the content. Kubo nodes and followers need the
file from "denylist export". Unpin first: Kubo cannot unpin what it denies.
To undo this command, run "denylist rm".
`
  static override args = { cid: arg({ description: 'CID to deny', required: true }) }
  static override flags = {
    reason: string({ summary: 'note for operators, such as a ticket number' }),
    unpin: bool({ summary: 'also remove the pins of the CID, including those of users, and skip the trash' })
  }

  async run(): Promise<number> {
    const { args, flags } = this.input(DenylistAddCommand)
    const cid = readCid(args.cid ?? '', 'parsing cid')
    return this.ask(async (client, output) => {
      await requireExtended(client, 'deny content')
      const options = { reason: flags.reason || undefined, unpin: flags.unpin }
      const result = await client.denylist.add(cid, options)
      // The pinset may have lost the pin in an earlier run, in which an IPFS node has refused to unpin it.
      const awaited = flags.unpin ? new Map([cid, ...result.unpinned].map((each) => [cidToText(each), each])) : []
      const line = new LiveLine(this.context.stderr)
      try {
        if (result.errors !== undefined) {
          const hints = [
            ...result.errors.map(escapeControls),
            'The cluster keeps trying. To check, repeat the command.'
          ]
          throw new ExitError('error : the content is denied, but not all peers have unpinned it', EXIT.failed, {
            hints
          })
        }
        for (const [, each] of awaited)
          await waitFor(client, each, { target: 'unpinned', limit: 0, timeout: UNPIN_TIMEOUT, line })
      } catch (err) {
        output.print(denyResultPrinter, { ...result, unpinned: [] })
        throw err
      }
      output.print(denyResultPrinter, result)
    })
  }
}
