import { arg, bool } from '@ipfs-cluster/cli-kit'
import { printPinResult } from '../../pin-result.ts'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { pinResultFlags, expireInFlag, nameFlag } from '../../arguments/flags.ts'
import { readCid, readExpiry, readPath } from '../../arguments/parse.ts'
import { OverwrittenReport, pinAt } from '../../pin/overwritten.ts'

export class PinUpdateCommand extends CtlCommand {
  static override summary = 'Pin a new CID with the options of an existing pin'
  static override description = `
Pins a new CID on the same peers and with the same options as an existing
pin. This is fast if the old and new content share most of their blocks.

By default, the old pin is kept. With --unpin, the peer removes the old pin
after the new pin reaches its minimum number of replicas. The pending removal
survives a restart of the peer. To cancel the removal, pin the old CID again
or unpin the new CID.
`
  static override usage = '<existing-CID> <new-CID|Path>'
  static override flags = {
    name: nameFlag,
    'expire-in': expireInFlag,
    unpin: bool({ summary: 'remove the old pin after the new pin reaches its minimum number of replicas' }),
    ...pinResultFlags
  }
  static override args = {
    from: arg({ required: true, description: 'CID of the existing pin' }),
    to: arg({ required: true, description: 'CID or path of the new content' })
  }

  async run(): Promise<number> {
    const { args, flags, given } = this.input(PinUpdateCommand)
    return this.ask(async (client, output) => {
      // As in the Go release, only the second argument may be a path.
      const pinUpdate = readCid(args.from ?? '', 'parsing from Cid')
      const expireAt = readExpiry(flags['expire-in'])
      const path = readPath(args.to ?? '')
      if (flags.unpin) await requireExtended(client, 'remove a pin after its replacement')
      const before = await pinAt(client, path, { pinUpdate })
      const pin = await client.pinPath(path, { pinUpdate, name: flags.name, expireAt }, { unpin: flags.unpin })
      new OverwrittenReport(this.context.stderr, { isExpiryOnly: true }).add(before, pin)
      await printPinResult(client, output, pin, {
        flags,
        given,
        target: 'pinned',
        stderr: this.context.stderr
      })
    })
  }
}
