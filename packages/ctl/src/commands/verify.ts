import type { ReplicaCheckInfo } from '@ipfs-cluster/api'
import { arg, bool, ExitError, LiveLine } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import { readCid } from '../arguments/parse.ts'
import { CtlCommand } from '../command.ts'
import { requireExtended } from '../connection/extended.ts'
import { EXIT } from '../exit-status.ts'
import { replicaCheckPrinter, VerifyTotals } from '../output/verify.ts'

export class VerifyCommand extends CtlCommand {
  static override summary = 'Verify and repair the stored blocks of pins'
  static override description = `
Makes each peer that stores a pin read all of its blocks and verify their
hashes. The peer replaces corrupt and missing blocks with copies from other
peers, or rebuilds them if the pin is erasure-coded. The command lists every
damaged block and the affected peer.

Replicas on Go peers, on untrusted peers and on peers that are down are
listed as not checked.

The exit status is 2 if a block was damaged, even if it is now repaired, or
if a replica could not be checked.
`
  static override usage = '<CID>...|--all'
  static override strict = false
  static override flags = { all: bool({ summary: 'verify all pins' }) }
  static override args = { cid: arg({ description: 'CID of a pin' }) }

  async run(): Promise<number> {
    const { argv, flags } = this.input(VerifyCommand)
    const hasCids = argv.length > 0
    if (hasCids === flags.all) throw new ExitError('error : specify either CIDs or --all')
    const cids = flags.all ? [undefined] : argv.map((text) => readCid(text, 'parsing cid'))
    const { stderr } = this.context
    return this.ask(async (client, output) => {
      await requireExtended(client, 'verify pins')
      const line = new LiveLine(stderr)
      const totals = new VerifyTotals()
      // The first result of a large pin can take hours.
      line.show(() => 'Reading replicas. To cancel, press Ctrl+C.')
      try {
        for (const cid of cids) {
          for await (const check of checksOf(client, cid)) {
            line.clear()
            output.print(replicaCheckPrinter, check)
            output.flush()
            totals.add(check)
            line.show(() => totals.toString())
          }
        }
      } finally {
        line.clear()
      }
      stderr.write(`${totals.toString()}\n`)
      return totals.isIntact ? 0 : EXIT.refused
    })
  }
}

/** A CID that is not pinned gets a result, so that the remaining CIDs are still verified. */
async function* checksOf(client: ClusterClient, cid: CID | undefined): AsyncIterable<ReplicaCheckInfo> {
  try {
    yield* client.verify(cid)
  } catch (error) {
    if (cid === undefined || !(error instanceof ApiError) || error.status !== 404) throw error
    const unread = { blocks: 0, size: 0, found: 0, repaired: 0, damaged: [] }
    yield { cid, peer: '', peername: '', state: 'unchecked', ...unread, error: error.message }
  }
}
