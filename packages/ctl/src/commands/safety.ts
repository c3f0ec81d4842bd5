import { strings } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../command.ts'
import { EXIT } from '../exit-status.ts'
import { requireExtended } from '../connection/extended.ts'
import { peers } from '../arguments/flags.ts'
import { isUnsafe, safetyPrinter } from '../output/safety.ts'
import { resolvePeers } from '../arguments/peer-argument.ts'
import { namesFor } from '../peer-names.ts'

export class SafetyCommand extends CtlCommand {
  static override summary = 'Show how many pins have how many replicas, also if a peer were lost'
  static override description = `
Counts the pins by the replicas that the IPFS nodes hold. The exit status is 2 if content is
unavailable, or if that is unknown.

With --without, some peers count as lost. The exit status is then 2 if readable content would
become unavailable, or if that is unknown. Content that is unavailable already is reported
separately, and does not count:

  ipfs-cluster-ctl safety --without node3 && ssh node3 reboot
`
  static override flags = {
    without: strings({ choices: peers, summary: 'names or IDs of peers, separated by commas; may be repeated' })
  }

  async run(): Promise<number> {
    const { flags } = this.exactInput(SafetyCommand)
    return this.ask(async (client, output) => {
      await requireExtended(client, 'count replicas')
      const without = await resolvePeers(
        client,
        flags.without.flatMap((list) => list.split(','))
      )
      const safety = await client.safety({ without })
      output.print(safetyPrinter(await namesFor(client, output)), safety)
      return isUnsafe(safety) ? EXIT.refused : 0
    })
  }
}
