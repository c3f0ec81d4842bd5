import type { BatchResult } from '@ipfs-cluster/api'
import { arg, ExitError, string } from '@ipfs-cluster/cli-kit'
import type { FlagValues } from '@ipfs-cluster/cli-kit'
import type { BatchChange, ClusterClient } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import { printPinResult, warnOfMissingRoot } from '../../pin-result.ts'
import { CtlCommand } from '../../command.ts'
import {
  pinResultFlags,
  allocationsFlag,
  expireInFlag,
  metadataFlag,
  nameFlag,
  replicationFlags
} from '../../arguments/flags.ts'
import { readPath } from '../../arguments/parse.ts'
import { policyFlag } from '../../arguments/policy.ts'
import { areMany, givenOptions, MODE_SUMMARY, withPlacement } from '../../pin/options.ts'
import { OverwrittenReport, pinAt } from '../../pin/overwritten.ts'

const flags = {
  name: nameFlag,
  ...replicationFlags,
  policy: policyFlag,
  'expire-in': expireInFlag,
  metadata: metadataFlag,
  allocations: allocationsFlag,
  mode: string({ default: 'recursive', summary: MODE_SUMMARY }),
  ...pinResultFlags
}

/** The number of pins of a batch whose root blocks are checked. Each check is a request to all peers. */
const MAX_CHECKED = 10

type Values = FlagValues<typeof flags>

export class PinAddCommand extends CtlCommand {
  static override summary = 'Pin content in the cluster'
  static override description = `
Adds a CID or IPFS path to the pinset. The cluster allocates the pin to
peers, which fetch the content and retry after failures. The command prints
the status of the pin on each peer. In a private cluster, it warns if no
trusted peer stores the content.

Set the number of replicas with --replication-min and --replication-max. Use
-1 to store a replica on every peer, or 0 for the cluster default. To prefer
specific peers, list them in --allocations.

If the CID is already pinned, this command replaces all of its options,
including its name, metadata and expiry. To change only the options that you
specify, use "pin set". The pin keeps its placement policy unless you pass
--policy. Other replication factors replace the default policy, but no other.

To pin many CIDs, pass them as arguments, or use "pin add -" to read one CID
per line from standard input. Only the first ten are checked for content.
`
  static override usage = '<CID|Path>...'
  static override strict = false
  static override flags = flags
  static override args = {
    path: arg({ required: true, description: 'CID, path or gateway URL, e.g. /ipns/example.org' })
  }

  async run(): Promise<number> {
    const { args, argv, flags, given } = this.input(PinAddCommand)
    this.#warnOfMode(flags.mode)
    if (areMany(argv)) return this.#pinAll(argv, flags, given)
    return this.ask(async (client, output) => {
      const options = await withPlacement(client, givenOptions(flags, given), flags, given)
      const path = readPath(args.path ?? '')
      const before = await pinAt(client, path, options)
      const pin = await client.pinPath(path, options)
      const report = new OverwrittenReport(this.context.stderr)
      report.add(before, pin)
      report.finish()
      await printPinResult(client, output, pin, {
        flags,
        given,
        target: 'pinned',
        asked: flags.replication || flags['replication-min'],
        stderr: this.context.stderr
      })
    })
  }

  async #pinAll(argv: readonly string[], flags: Values, given: ReadonlySet<string>): Promise<number> {
    if (flags.wait) {
      throw new ExitError(
        'error : --wait supports only a single CID. To track several pins, run "status --filter error,queued,pinning"'
      )
    }
    const { linesOf } = await import('../../pin/lines.ts')
    const { changeMany } = await import('../../pin/many.ts')
    const lines = linesOf(argv, this.context)
    return this.ask(async (client, output) => {
      const options = await withPlacement(client, givenOptions(flags, given), flags, given)
      const changeOf = (cid: CID): BatchChange => ({ cid, ...options })
      const report = new OverwrittenReport(this.context.stderr)
      const toCheck: CID[] = []
      const onResult = ({ replaced, pin }: BatchResult): void => {
        report.add(replaced, pin)
        if (pin !== undefined && toCheck.length < MAX_CHECKED) toCheck.push(pin.cid)
      }
      const status = await changeMany(client, output, this.context, {
        lines,
        changeOf,
        onResult,
        factorHint: this.factorHint,
        badLineStatus: 1
      })
      report.finish()
      if (!flags['no-status'] && (await client.isExtended())) await this.#checkRoots(client, toCheck)
      return status
    })
  }

  /** The pins are stored already, so a failure of this check is not a failure of the command. */
  async #checkRoots(client: ClusterClient, cids: readonly CID[]): Promise<void> {
    const checks = await Promise.allSettled(cids.map((cid) => client.status(cid, { local: true, checkRoot: true })))
    for (const check of checks) if (check.status === 'fulfilled') warnOfMissingRoot(this.context.stderr, check.value)
  }

  #warnOfMode(mode: string): void {
    if (mode === 'recursive' || mode === 'direct') return
    this.context.stderr.write(`warning: unknown pin mode ${JSON.stringify(mode)}. Using recursive mode.\n`)
  }
}
