import { bool, ExitError } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../command.ts'
import { planPrinter, rebalancePrinter } from '../output/rebalance.ts'
import { namesFor } from '../peer-names.ts'

const flags = {
  'dry-run': bool({ summary: 'show the moves without starting them' }),
  status: bool({ summary: 'show the progress without starting to rebalance' }),
  cancel: bool({ summary: 'stop the plan of this peer, and revert its unfinished moves' })
}

export class RebalanceCommand extends CtlCommand {
  static override summary = 'Balance storage across peers, and correct policy violations'
  static override description = `
Moves pins that violate their placement policy to eligible peers. Then moves
pins from peers with high storage usage to peers with more free space.
A peer removes its replica only after the new peer has fetched the content.

The moves continue after the command exits.
`
  static override flags = flags

  async run(): Promise<number> {
    const { flags } = this.input(RebalanceCommand)
    if (Object.values(flags).filter((isGiven) => isGiven).length > 1) {
      throw new ExitError('error : specify only one of --dry-run, --status and --cancel')
    }
    return this.ask(async (client, output) => {
      if (flags['dry-run']) {
        const plan = await client.rebalancePlan()
        return output.print(planPrinter(await namesFor(client, output)), plan)
      }
      if (flags.status) return output.print(rebalancePrinter, await client.rebalanceProgress())
      if (flags.cancel) return output.print(rebalancePrinter, await client.rebalanceStop())
      output.print(rebalancePrinter, await client.rebalance())
    })
  }
}
