import { bool, ExitError } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../command.ts'
import { planPrinter, rebalancePrinter } from '../output/rebalance.ts'
import { namesFor } from '../peer-names.ts'

const flags = {
  plan: bool({ summary: 'show the moves without starting them' }),
  apply: bool({ summary: 'start the moves in the background' }),
  stop: bool({ summary: 'start no further moves' })
}

export class RebalanceCommand extends CtlCommand {
  static override summary = 'Make the peers equally full'
  static override description = `
Moves pins from full peers to peers with free space. A peer removes its copy only when another
one has the content. --plan shows the moves, --apply starts them, --stop stops them. Without
an option, shows the progress.
`
  static override flags = flags

  async run(): Promise<number> {
    const { flags } = this.input(RebalanceCommand)
    if (Object.values(flags).filter((isGiven) => isGiven).length > 1) {
      throw new ExitError('error : give one of --plan, --apply and --stop')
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
