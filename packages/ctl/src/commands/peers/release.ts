import { cidToText, Released, RetainedPinInfo } from '@ipfs-cluster/api'
import { arg, bool } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { peerArg } from '../../arguments/flags.ts'
import { countOf } from '../../output/replicas.ts'
import type { Printer } from '../../output/printer.ts'
import { readCid } from '../../arguments/parse.ts'
import { resolvePeer } from '../../arguments/peer-argument.ts'

const retainedPrinter: Printer<RetainedPinInfo> = {
  text: ({ cid }) => `${cidToText(cid)}\n`,
  json: RetainedPinInfo.toJSON,
  table: { head: ['CID'], ids: ['CID'], rows: ({ cid }) => [[cidToText(cid)]] }
}

const releasedPrinter: Printer<{ released: number }> = {
  text: ({ released }) => `Released ${countOf(released)}.\n`,
  json: Released.toJSON,
  table: { head: ['RELEASED'], rows: ({ released }) => [[String(released)]] }
}

export class PeersReleaseCommand extends CtlCommand {
  static override summary = 'List the pins that a peer retains, or force their release'
  static override description = `
A peer keeps a pin that has moved to other peers until these have confirmed their replicas.
This command lists such pins; "status --why CID" shows what each waits for.

With --force the peer unpins them at once. It may have the only replica, which the next
garbage collection then deletes.
`
  static override usage = '<peer> [CID]'
  static override flags = { force: bool({ summary: 'unpin without a confirmation' }) }
  static override args = { peer: peerArg, cid: arg({ description: 'only this pin' }) }

  async run(): Promise<number> {
    const { args, flags } = this.exactInput(PeersReleaseCommand)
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
      const advice = retained.length === 0 ? '' : ' Nothing was released; --force unpins without a confirmation.'
      this.context.stderr.write(`The peer retains ${countOf(retained.length)}.${advice}\n`)
    })
  }
}
