import type { ShardRepairInfo } from '@ipfs-cluster/api'
import { arg, bool, ExitError, LiveLine } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { CtlCommand } from '../../command.ts'
import { waitFlags } from '../../arguments/flags.ts'
import { readCid } from '../../arguments/parse.ts'
import { requireExtended } from '../../connection/extended.ts'
import { repairTotals, shardRepairPrinter } from '../../output/erasure.ts'
import { poll } from '../../wait/poll.ts'

/** Milliseconds between two status requests. */
const POLL_INTERVAL = 2000

export class EcRepairCommand extends CtlCommand {
  static override summary = 'Rebuild lost and damaged shards now'
  static override description = `
Starts repairs immediately, even if automatic repair is delayed or disabled.
Lost shards are rebuilt on other peers. Damaged blocks that a peer has found
are rebuilt in place. The command skips shards on peers that are under
maintenance. To search for damage, run "verify".

To preview the repairs and the amount of data that they transfer, use
--dry-run.

Repairs continue in the background. Run the command again to see the
remaining work. The exit status is 2 if a shard cannot be rebuilt.
`
  static override usage = '<CID>|--all'
  static override flags = {
    all: bool({ summary: 'repair all erasure-coded pins' }),
    'dry-run': bool({ summary: 'show the repair plan without starting it' }),
    ...waitFlags('all shards are rebuilt')
  }
  static override args = { cid: arg({ description: 'CID of an erasure-coded pin' }) }

  async run(): Promise<number> {
    const { args, flags } = this.input(EcRepairCommand)
    if (Boolean(args.cid) === flags.all) throw new ExitError('error : specify either a CID or --all')
    const cid = args.cid ? readCid(args.cid, 'parsing cid') : undefined
    const dryRun = flags['dry-run']
    const { stderr } = this.context
    return this.ask(async (client, output) => {
      await requireExtended(client, 'repair shards')
      const totals = { count: 0, read: 0, written: 0 }
      let failed = 0
      // The rows of a plan are buffered, so that its summary is printed first.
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
      if (flags.wait && !dryRun)
        await poll(
          'the repair',
          { timeout: flags['wait-timeout'], line: new LiveLine(stderr), interval: POLL_INTERVAL },
          (options) => (cid === undefined ? countPins(client, options) : countShards(client, cid, options)),
          (left) => (left === 0 ? undefined : `${left} ${cid === undefined ? 'pins' : 'shards'} left to rebuild`)
        )
      return failed > 0 ? this.fail(`shards that could not be repaired: ${failed}`) : 0
    })
  }
}

async function countPins(client: ClusterClient, options: AbortOptions): Promise<number> {
  let count = 0
  for await (const { state } of client.codedPins({ ...options, atRisk: true })) if (state === 'repairing') count++
  return count
}

async function countShards(client: ClusterClient, cid: CID, options: AbortOptions): Promise<number> {
  const { shards } = await client.codedStatus(cid, options)
  return shards.filter(({ state }) => state === 'repairing').length
}
