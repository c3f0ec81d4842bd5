import { strings } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../command.ts'
import { requireExtended } from '../connection/extended.ts'
import { peers } from '../arguments/flags.ts'
import { isUnsafe, safetyPrinter, verdicts } from '../output/health/safety.ts'
import { resolvePeers } from '../arguments/peer-argument.ts'
import { namesFor } from '../peer-names.ts'

export class SafetyCommand extends CtlCommand {
  static override summary = 'Check whether content stays available if peers fail'
  static override description = `
Counts the available replicas of each pin. The exit status is 2 if any
content is unavailable or its availability is unknown.

Use --without to check whether you can safely stop specific peers. The exit
status is then 2 if stopping those peers could make content unavailable.
Content that is already unavailable does not affect this result. For example:

  ipfs-cluster-ctl safety --without node3 && ssh node3 reboot
`
  static override flags = {
    without: strings({
      form: 'list',
      choices: peers,
      summary: 'names or IDs of peers to treat as down, separated by commas (repeatable)'
    })
  }

  async run(): Promise<number> {
    const { flags } = this.input(SafetyCommand)
    return this.ask(async (client, output) => {
      await requireExtended(client, 'count replicas')
      const without = await resolvePeers(
        client,
        flags.without.flatMap((list) => list.split(','))
      )
      const safety = await client.safety({ without })
      output.print(safetyPrinter(await namesFor(client, output)), safety)
      return isUnsafe(safety) ? this.fail(verdicts(safety).join(' ')) : 0
    })
  }
}
