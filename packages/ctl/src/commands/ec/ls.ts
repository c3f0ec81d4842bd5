import { bool } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { codedPinPrinter } from '../../output/erasure.ts'

export class EcLsCommand extends CtlCommand {
  static override summary = 'List erasure-coded pins'
  static override description = `
Lists erasure-coded pins with their health. The SPARE column shows how many
more shards the pin can lose and still be readable. CODE shows the number of
data and parity shards. STATE has one of these values:

  - healthy: All shards are available, with the intended fault tolerance.
  - crowded: All shards are available, but they are on too few peers.
  - repairing: Missing shards are being rebuilt on other peers.
  - endangered: Some shards are missing, but the content is still readable.
  - lost: Too few shards are available to read the content.
  - unknown: The shard list is unreadable, or some peers are unreachable.

With --at-risk, the command lists only unhealthy pins, and exits with status 2
if it finds any.
`
  static override flags = { 'at-risk': bool({ summary: 'list only pins that are not healthy' }) }

  async run(): Promise<number> {
    const { flags } = this.input(EcLsCommand)
    const atRisk = flags['at-risk']
    return this.ask(async (client, output) => {
      await requireExtended(client, 'list erasure-coded pins')
      let count = 0
      for await (const pin of client.codedPins({ atRisk })) {
        output.print(codedPinPrinter, pin)
        count++
      }
      if (count === 0 && output.isTable) output.printAll(codedPinPrinter, [])
      return atRisk && count > 0 ? this.fail(`erasure-coded pins at risk: ${count}`) : 0
    })
  }
}
