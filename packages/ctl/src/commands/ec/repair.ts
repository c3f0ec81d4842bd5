import { setTimeout as sleep } from 'node:timers/promises'
import type { ShardRepairInfo } from '@ipfs-cluster/api'
import { bool, LiveLine } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import { CtlCommand } from '../../command.ts'
import { chosenItem, codedItemArg } from '../../arguments/ec-item.ts'
import { EXIT } from '../../exit-status.ts'
import { requireExtended } from '../../connection/extended.ts'
import { repairTotals, shardRepairPrinter } from '../../output/erasure.ts'

/** Milliseconds between two status requests. */
const POLL_INTERVAL = 2000

export class EcRepairCommand extends CtlCommand {
  static override summary = 'Rebuild lost and damaged shards now'
  static override description = `
Starts repairs immediately, even if automatic repair is delayed or disabled.
Lost shards are rebuilt on other peers. Damaged blocks that "ec check" found
are rebuilt in place. The command skips shards on peers that are under
maintenance.

To preview the repairs and the amount of data that they transfer, use
--dry-run.

Repairs continue in the background. Run the command again to see the
remaining work. The exit status is 2 if a shard cannot be rebuilt.
"ecrecovery" is an alias for "ec repair --all".
`
  static override usage = '<CID>|--all'
  static override flags = {
    all: bool({ summary: 'repair all erasure-coded pins' }),
    'dry-run': bool({ summary: 'show the repair plan without starting it' }),
    wait: bool({ char: 'w', summary: 'wait until all shards are rebuilt, and show the progress' })
  }
  static override args = { cid: codedItemArg }

  async run(): Promise<number> {
    const { args, flags } = this.input(EcRepairCommand)
    const cid = chosenItem(args.cid, flags.all)
    const dryRun = flags['dry-run']
    const { stderr } = this.context
    return this.ask(async (client, output) => {
      await requireExtended(client, 'repair shards')
      const totals = { count: 0, read: 0, written: 0 }
      let failed = 0
      // The rows of a plan wait for its summary.
      const plan: ShardRepairInfo[] | undefined = dryRun && output.isTable ? [] : undefined
      for await (const repair of client.repairShards(cid, { dryRun })) {
        if (plan === undefined) output.print(shardRepairPrinter, repair)
        else plan.push(repair)
        if (repair.state === 'failed') failed++
        if (repair.state === 'failed' || repair.state === 'waiting') continue
        totals.count++
        totals.read += repair.read
        totals.written += repair.written
      }
      output.end()
      const summary = totals.count + failed === 0 ? 'nothing to repair' : repairTotals(totals)
      if (plan === undefined) stderr.write(`${summary}\n`)
      else output.raw(`Plan: ${summary}\n`)
      for (const repair of plan ?? []) output.print(shardRepairPrinter, repair)
      if (flags.wait && !dryRun) await waitForRepair(client, cid, new LiveLine(stderr))
      return failed > 0 ? EXIT.refused : 0
    })
  }
}

async function waitForRepair(client: ClusterClient, cid: CID | undefined, line: LiveLine): Promise<void> {
  try {
    for (;;) {
      const left = cid === undefined ? await countItems(client) : await countShards(client, cid)
      if (left === 0) return
      line.show(() => `${left} ${cid === undefined ? 'pins' : 'shards'} left to rebuild`)
      await sleep(POLL_INTERVAL)
    }
  } finally {
    line.clear()
  }
}

async function countItems(client: ClusterClient): Promise<number> {
  let count = 0
  for await (const { state } of client.codedItems({ atRisk: true })) if (state === 'repairing') count++
  return count
}

async function countShards(client: ClusterClient, cid: CID): Promise<number> {
  const { shards } = await client.codedStatus(cid)
  return shards.filter(({ state }) => state === 'repairing').length
}
