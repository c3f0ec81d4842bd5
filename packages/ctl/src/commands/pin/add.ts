import type { BatchResult } from '@ipfs-cluster/api'
import { arg, bool, ExitError, string } from '@ipfs-cluster/cli-kit'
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
  refuseTogether,
  replicationFlags
} from '../../arguments/flags.ts'
import { readPath } from '../../arguments/parse.ts'
import { policyFlag } from '../../arguments/policy.ts'
import type { ListedPin } from '../../list/row.ts'
import { areMany, givenOptions, MODE_SUMMARY, withPlacement } from '../../pin/options.ts'
import { OverwrittenReport, pinAt, printWarning } from '../../pin/overwritten.ts'
import { optionsOfRow } from '../../pin/row-options.ts'

const flags = {
  name: nameFlag,
  ...replicationFlags,
  policy: policyFlag,
  'expire-in': expireInFlag,
  metadata: metadataFlag,
  allocations: allocationsFlag,
  mode: string({ default: 'recursive', summary: MODE_SUMMARY }),
  'dry-run': bool({ summary: 'print what would be added or changed, without doing it' }),
  ...pinResultFlags
}

/** The number of pins of a batch whose root blocks are checked. Each check is a request to all peers. */
const MAX_CHECKED = 10

const UNSHARDED = 'the list describes sharded content, but this pin is replicated as a whole'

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

To pin many CIDs, pass them as arguments, or use "pin add -" to read a list from
standard input: lines of "CID [NAME]", JSON objects, or CSV with a column "cid".
Each pin gets the options in its row, and flags override them. Only the first
ten pins are checked for content.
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
    if (areMany(argv) || flags['dry-run']) return this.#pinAll(argv, flags, given)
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
    if (flags['dry-run']) refuseTogether(given, 'dry-run', ['wait'])
    if (flags.wait) {
      throw new ExitError(
        'error : --wait supports only a single CID. To track several pins, run "status --filter error,queued,pinning"'
      )
    }
    const { givenRows } = await import('../../list/given-rows.ts')
    const { changeMany } = await import('../../pin/many.ts')
    const rows = givenRows(argv, this.context, { hasPaths: true })
    return this.ask(async (client, output) => {
      const options = await withPlacement(client, givenOptions(flags, given), flags, given)
      const changeOf = (cid: CID, row: ListedPin): BatchChange => ({ cid, ...optionsOfRow(row.options, options) })
      const report = new OverwrittenReport(this.context.stderr)
      const toCheck: CID[] = []
      const onResult = ({ replaced, pin }: BatchResult, { isSharded = false }: ListedPin): void => {
        report.add(replaced, pin)
        if (isSharded && pin?.type === 'pin') printWarning(this.context.stderr, { ...pin, warning: UNSHARDED })
        if (pin !== undefined && toCheck.length < MAX_CHECKED) toCheck.push(pin.cid)
      }
      const status = await changeMany(client, output, this.context, {
        rows,
        isPreview: flags['dry-run'],
        changeOf,
        onResult,
        factorHint: this.factorHint,
        badRowStatus: 1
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
