import { hasFactors, POLICY_KEY } from '@ipfs-cluster/api'
import type { Pin, PinChanges } from '@ipfs-cluster/api'
import { arg, bool, ExitError, LiveLine, string, strings } from '@ipfs-cluster/cli-kit'
import type { FlagValues } from '@ipfs-cluster/cli-kit'
import type { BatchChange, ClusterClient } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { readChoice } from '../../arguments/access.ts'
import { allocationsFlag, refuseTogether, replicationFlags, waitFlags } from '../../arguments/flags.ts'
import type { ListedPin, Row } from '../../list/row.ts'
import { pinPrinter } from '../../output/pin.ts'
import { listHint, readCid } from '../../arguments/parse.ts'
import { namesFor } from '../../peer-names.ts'
import { areMany, givenOptions, MODE_SUMMARY, withPlacement } from '../../pin/options.ts'
import { printWarning } from '../../pin/overwritten.ts'
import { changesOfRow, statesPlacement } from '../../pin/row-options.ts'
import { waitFor } from '../../wait/pin-wait.ts'

const NEVER = 'never'
const NOTHING_TO_CHANGE =
  'error : nothing to change. Specify --rmin, --rmax, --policy, --name, --metadata or --expire-in'
const PLACEMENT = ['policy', 'mode', 'allocations']

const flags = {
  name: string({ char: 'n', summary: 'name of the pin', empty: 'removes the name' }),
  ...replicationFlags,
  policy: string({ summary: 'placement policy', empty: 'removes the policy, and keeps the current replicas' }),
  'expire-in': string({ summary: `duration until the pin expires, such as 48h, or ${NEVER}` }),
  metadata: strings({
    form: 'key',
    summary: 'metadata to change. Use key=value to set a key, or key- to remove it (repeatable)'
  }),
  allocations: allocationsFlag,
  mode: string({ summary: MODE_SUMMARY }),
  all: bool({ summary: 'change all pins of the cluster' }),
  'dry-run': bool({ summary: 'print the changes without making them' }),
  ...waitFlags('the pin has its minimum number of replicas on the peers that keep it')
}

type Values = FlagValues<typeof flags>

export class PinSetCommand extends CtlCommand {
  static override summary = 'Change the options of existing pins'
  static override description = `
Changes only the options that you specify, and prints the updated pins. A pin
stays on the same peers unless it needs more or fewer replicas.

With --policy, the pin moves to the peers of that policy. The former peers keep
their replicas until the new peers have the content. To move shards, also run
"rebalance".

Other replication factors replace the default policy, with a warning. To replace
any other policy with them, also pass --policy ''.

A pin keeps the replicas that a user or an alias has explicitly asked for. To
change the number of replicas of every pin:

  ipfs-cluster-ctl pin set --all --rmin 2 --rmax 3

Use "pin set -" to read a list from standard input: lines of "CID [NAME]", JSON
objects, or CSV with a column "cid". Each pin gets the options in its row, and a
missing column changes nothing. To rename many pins, edit them in a spreadsheet:

  ipfs-cluster-ctl --enc csv pin ls > pins.csv
  ipfs-cluster-ctl pin set --dry-run - < pins.csv

If a pin cannot be changed, the command prints the reason, continues with the
remaining pins, and exits with status 2.
`
  static override usage = '<CID>...'
  static override strict = false
  static override flags = flags
  static override args = { cid: arg({ description: 'CID of a pin' }) }

  async run(): Promise<number> {
    const { argv, flags, given } = this.input(PinSetCommand)
    const requested = readChanges(flags, given)
    let hasOptions = Object.keys(requested).length > 0 || PLACEMENT.some((flag) => given.has(flag))
    if (!hasOptions && argv.join() !== '-') throw new ExitError(NOTHING_TO_CHANGE, 1, { hints: argv.flatMap(listHint) })
    if (flags['dry-run']) refuseTogether(given, 'dry-run', ['wait'])
    const isMany = areMany(argv)
    if (flags.all && (isMany || argv.length > 0)) throw new ExitError('error : --all cannot be combined with CIDs')
    const [cid] = argv
    if (!flags.all && !isMany && cid === undefined) throw new ExitError('error : specify one or more CIDs, or --all')
    if (flags.wait && (flags.all || isMany)) throw new ExitError('error : --wait supports only a single CID')
    return this.ask(async (client, output) => {
      await requireExtended(client, 'change one option of a pin')
      const placement = new Set([...given].filter((flag) => flag !== 'policy' || flags.policy !== ''))
      const changes = await withPlacement(client, requested, flags, placement)
      if (!flags.all && !isMany && !flags['dry-run'] && cid !== undefined) {
        const pin = await client.pinSet(readCid(cid, 'parsing cid'), changes)
        output.print(pinPrinter(await namesFor(client, output)), pin)
        output.end()
        printWarning(this.context.stderr, pin)
        if (flags.wait) await this.#wait(client, pin, flags['wait-timeout'])
        return 0
      }
      const { givenRows } = await import('../../list/given-rows.ts')
      const { changeMany } = await import('../../pin/many.ts')
      const isPlaced = hasFactors(changes) || given.has('policy')
      const changeOf = (each: CID, row: ListedPin): BatchChange => {
        const changed = changesOfRow(row.options, changes)
        const isEmpty = Object.keys(changed).length === 0
        hasOptions ||= !isEmpty
        return { ...changed, op: 'set', cid: each, skipsEqual: isEmpty || (!isPlaced && statesPlacement(row.options)) }
      }
      const status = await changeMany(client, output, this.context, {
        rows: flags.all ? allPins(client) : givenRows(argv, this.context),
        changeOf,
        isPreview: flags['dry-run'],
        onResult: ({ pin }) => printWarning(this.context.stderr, pin),
        factorHint: this.factorHint,
        badRowStatus: 2
      })
      if (hasOptions || status !== 0) return status
      throw new ExitError(NOTHING_TO_CHANGE, 1, { hints: ['The list has no names or other options either.'] })
    })
  }

  async #wait(client: ClusterClient, pin: Pin, timeout: number): Promise<void> {
    const line = new LiveLine(this.context.stderr)
    await waitFor(client, pin.cid, { target: 'pinned', pin, limit: pin.replicationFactorMin, timeout, line })
  }
}

/** @throws ExitError for a value that cannot be used */
function readChanges(values: Values, given: ReadonlySet<string>): PinChanges {
  if (given.has('mode')) readChoice('mode', values.mode, ['recursive', 'direct'])
  const isForever = values['expire-in'] === NEVER
  const removed = values.metadata.filter((word) => !word.includes('=') && word.endsWith('-'))
  if (removed.some((word) => word.trim() === '-'))
    throw new ExitError('error : --metadata has an empty key in "-". Use key- to remove a key')
  if (given.has('policy') && values.policy === '') removed.push(`${POLICY_KEY}-`)
  const metadata = values.metadata.filter((word) => !removed.includes(word))
  const options = givenOptions({ ...values, metadata, ...(isForever && { 'expire-in': '' }) }, given)
  return {
    ...options,
    ...(removed.length > 0 && {
      metadata: { ...options.metadata, ...Object.fromEntries(removed.map((word) => [word.slice(0, -1), null])) }
    })
  }
}

/** Lists all pins in pages, so that the pins of a page are changed before the next one is read. */
async function* allPins(client: ClusterClient): AsyncGenerator<Row, void, void> {
  let cursor: string | undefined
  do {
    const page = await client.allocationPage(['pin', 'meta-pin'], {
      limit: 1000,
      ...(cursor !== undefined && { cursor })
    })
    for (const { cid } of page.items) yield { target: cid, options: {} }
    cursor = page.next
  } while (cursor !== undefined)
}
