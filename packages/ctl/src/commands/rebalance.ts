import { bool, LiveLine } from '@ipfs-cluster/cli-kit'
import { refuseTogether, waitFlags } from '../arguments/flags.ts'
import { CtlCommand } from '../command.ts'
import { planPrinter, rebalancePrinter } from '../output/rebalance.ts'
import { namesFor } from '../peer-names.ts'
import { poll } from '../wait/poll.ts'

const flags = {
  'dry-run': bool({ summary: 'show the moves, and why a peer gets no pins, without starting' }),
  status: bool({ summary: 'show the progress without starting to rebalance' }),
  cancel: bool({ summary: 'stop the plan of this peer, and revert its unfinished moves' }),
  ...waitFlags('all moves have ended')
}

export class RebalanceCommand extends CtlCommand {
  static override summary = 'Balance storage, spread replicas, and correct policy violations'
  static override description = `
Moves pins that violate their placement policy to eligible peers. Then spreads
the replicas of each pin over the groups of allocate_by. Last, moves pins from
peers with high storage usage to peers with the same tags and more free space.
A peer removes its replica only after the new peer has fetched the content.

The moves continue after the command exits. With --wait, the exit status is 2
if work is left: a move has failed or was canceled, a policy has too few
eligible peers, a trusted peer did not report its storage, or the plan has
reached its size limit.
`
  static override flags = flags

  async run(): Promise<number> {
    const { flags, given } = this.input(RebalanceCommand)
    refuseTogether(given, 'dry-run', ['status', 'cancel', 'wait'])
    refuseTogether(given, 'cancel', ['status', 'wait'])
    return this.ask(async (client, output) => {
      if (flags['dry-run']) {
        const plan = await client.rebalancePlan()
        return output.print(planPrinter(await namesFor(client, output)), plan)
      }
      if (flags.cancel) return output.print(rebalancePrinter, await client.rebalanceStop())
      const first = await (flags.status ? client.rebalanceProgress() : client.rebalance())
      if (!flags.wait) return output.print(rebalancePrinter, first)
      const last = await poll(
        'rebalancing',
        { timeout: flags['wait-timeout'], line: new LiveLine(this.context.stderr) },
        (options) => client.rebalanceProgress(options),
        ({ state, done, total }) => (state === 'idle' ? undefined : `waiting: ${done} of ${total} moves done`)
      )
      output.print(rebalancePrinter, last)
      // The progress is in the memory of the peer, so a restart resets it.
      if (last.total < first.total) return this.fail('the peer has restarted, which ended the run. Rebalance again')
      if (last.done < last.total) return this.fail(`only ${last.done} of ${last.total} moves are done`)
      return last.isPartial ? this.fail('the plan did not cover the whole cluster, so rebalance again') : 0
    })
  }
}
