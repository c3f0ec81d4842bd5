import { cidToText, Released, RetainedPinInfo } from '@ipfs-cluster/api'
import { arg, bool } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { peerArg } from '../../arguments/flags.ts'
import { countOf } from '../../output/text/humanize.ts'
import type { Columns, Printer } from '../../output/printer.ts'
import { readCid } from '../../arguments/parse.ts'
import { resolvePeer } from '../../arguments/peer-argument.ts'

const COLUMNS: Columns = { CID: 'id' }

const retainedPrinter: Printer<RetainedPinInfo> = {
  json: RetainedPinInfo.toJSON,
  view: ({ cid }) => [{ columns: COLUMNS, rows: [[cidToText(cid)]] }]
}

const releasedPrinter: Printer<{ released: number }> = {
  text: ({ released }) => `Released ${countOf(released)}.\n`,
  json: Released.toJSON
}

export class PeersReleaseCommand extends CtlCommand {
  static override summary = 'List or release the old replicas that a peer retains'
  static override description = `
When a pin moves, the old peer retains its replica until the new peers
confirm that they have the content. This command lists the retained replicas.
To see why a replica is retained, run "status --why CID".

With --force, the peer unpins the retained replicas immediately. This can
cause data loss: if no other replica exists, the next garbage collection
deletes the content.
`
  static override usage = '<peer> [CID]'
  static override flags = {
    force: bool({ summary: 'unpin the retained replicas even though the new replicas are not confirmed' })
  }
  static override args = { peer: peerArg, cid: arg({ description: 'only this pin' }) }

  async run(): Promise<number> {
    const { args, flags } = this.input(PeersReleaseCommand)
    return this.ask(async (client, output) => {
      const cid = args.cid === undefined ? undefined : readCid(args.cid, 'parsing cid')
      const peer = await resolvePeer(client, args.peer)
      if (flags.force) {
        output.print(releasedPrinter, { released: await client.peerRelease(peer, { cid }) })
        return
      }
      const retained = (await client.retained({ peer })).filter(
        (each) => each.peer === peer && (cid?.equals(each.cid) ?? true)
      )
      for (const each of retained) output.print(retainedPrinter, each)
      output.end()
      const advice =
        retained.length === 0
          ? ''
          : ' Nothing was released. To unpin before the new replicas are confirmed, use --force.'
      this.context.stderr.write(`The peer retains ${countOf(retained.length)}.${advice}\n`)
    })
  }
}
