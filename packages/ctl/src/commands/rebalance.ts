import { bool, ExitError } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../command.ts'
import { planPrinter, rebalancePrinter } from '../output/rebalance.ts'
import { namesFor } from '../peer-names.ts'

const flags = {
  plan: bool({ summary: 'show the rebalancing plan without starting it' }),
  apply: bool({ summary: 'start rebalancing in the background' }),
  stop: bool({ summary: 'stop the plan of this peer, and revert its unfinished moves' })
}

export class RebalanceCommand extends CtlCommand {
  static override summary = 'Balance storage across peers, and correct policy violations'
  static override description = `
Moves pins that violate their placement policy to eligible peers. Then moves
pins from peers with high storage usage to peers with more free space.
A peer removes its replica only after the new peer has fetched the content.

Preview the moves with --plan, then start them with --apply. Without an
option, the command shows the current progress.
`
  static override flags = flags

  async run(): Promise<number> {
    const { flags } = this.input(RebalanceCommand)
    if (Object.values(flags).filter((isGiven) => isGiven).length > 1) {
      throw new ExitError('error : specify only one of --plan, --apply and --stop')
    }
    return this.ask(async (client, output) => {
      if (flags.plan) {
        const plan = await client.rebalancePlan()
        return output.print(planPrinter(await namesFor(client, output)), plan)
      }
      if (flags.apply) return output.print(rebalancePrinter, await client.rebalance())
      if (flags.stop) return output.print(rebalancePrinter, await client.rebalanceStop())
      output.print(rebalancePrinter, await client.rebalanceProgress())
    })
  }
}
