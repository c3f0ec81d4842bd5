import { parseCid } from '@ipfs-cluster/api'
import { arg, bool } from '@ipfs-cluster/cli-kit'
import { printPinResult } from '../../pin-result.ts'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { pinResultFlags, expireInFlag, nameFlag } from '../../arguments/flags.ts'
import { readCid, readExpiry, readPath } from '../../arguments/parse.ts'

export class PinUpdateCommand extends CtlCommand {
  static override summary = 'Pin a new item with the options of an existing pin'
  static override description = `
Pins a new item with all options of an existing pin, on the same peers. Their IPFS nodes
update the pin, which is fast if both items have most blocks in common.

The existing pin stays. With --unpin the peer removes it once the new one has its minimum of
replicas, also after a restart. Pin the existing CID again, or unpin the new one, to cancel that.
`
  static override usage = '<existing-CID> <new-CID|Path>'
  static override flags = {
    name: nameFlag,
    'expire-in': expireInFlag,
    unpin: bool({ summary: 'remove the existing pin once the new one has its replicas' }),
    ...pinResultFlags
  }
  static override args = {
    from: arg({ required: true, description: 'CID of the existing pin' }),
    to: arg({ required: true, description: 'CID or path of the new item' })
  }

  async run(): Promise<number> {
    const { args, flags, given } = this.input(PinUpdateCommand)
    return this.ask(async (client, output) => {
      // As in the Go release, only the second argument may be a path.
      const pinUpdate = readCid(args.from ?? '', 'parsing from Cid', parseCid)
      const expireAt = readExpiry(flags['expire-in'])
      const path = readPath(args.to ?? '')
      if (flags.unpin) await requireExtended(client, 'remove a pin after its replacement')
      const pin = await client.pinPath(path, { pinUpdate, name: flags.name, expireAt }, { unpin: flags.unpin })
      await printPinResult(client, output, pin, {
        flags,
        given,
        target: 'pinned',
        stderr: this.context.stderr
      })
    })
  }
}
