import { escapeControls } from '@ipfs-cluster/api'
import type { PinType } from '@ipfs-cluster/api'
import { arg, bool, ExitError, string } from '@ipfs-cluster/cli-kit'
import type { FlagValues } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { CtlCommand } from '../../command.ts'
import { refuseTogether, selectionFlags, sizeFlags } from '../../arguments/flags.ts'
import { requireExtended } from '../../connection/extended.ts'
import type { Output } from '../../output/output.ts'
import { countOf } from '../../output/text/humanize.ts'
import { pinPrinter, sizedPinPrinter } from '../../output/pin.ts'
import { readCid } from '../../arguments/parse.ts'
import { namesFor } from '../../peer-names.ts'
import { countPins, isSearch, readSelection, refuseSelection, selectPins } from '../../arguments/selection.ts'

const TYPES: readonly PinType[] = ['pin', 'meta-pin', 'clusterdag-pin', 'shard-pin']

const flags = {
  filter: string({ default: 'all', summary: 'pin types to list, separated by commas', choices: ['all', ...TYPES] }),
  size: bool({ summary: 'show the size of each pin (tables and CSV always show it). With --count, like --total' }),
  ...selectionFlags,
  ...sizeFlags,
  total: bool({ summary: 'sum the sizes of the pins instead of listing them' }),
  by: string({ helpValue: 'KEY', summary: 'sum for each owner, policy or value of a metadata key. Implies --total' })
}

type Values = FlagValues<typeof flags>

export class PinLsCommand extends CtlCommand {
  static override summary = 'List the pins in the cluster'
  static override description = `
Lists the pins and the peers that they are allocated to. Pass a CID to show a
single pin. To check whether the peers have actually pinned the content, run
"status". With "--enc table", the list includes the users and aliases that own
each pin, and the names that they gave it.

With "--enc csv", the list is for a spreadsheet. "pin import", "pin add -",
"pin set -" and "pin rm -" read it again, and also the output of "--enc json".

With --total, the command sums the sizes, with and without replicas. To show
what each value of the metadata key "collection" takes:

  ipfs-cluster-ctl pin ls --by collection

To search the pinset, use --name, --metadata, --replicas, --peer, --owner,
--min-size or --max-size. To select pins by type, use --filter with these
values:

  - all: every type (default)
  - pin: ordinary pins
  - meta-pin: root CIDs of sharded content
  - clusterdag-pin: shard lists of sharded content
  - shard-pin: individual shards
`
  static override usage = '[CID]'
  static override flags = flags
  static override args = { cid: arg({ description: 'CID of a pin' }) }

  protected override get hasCsvOutput(): boolean {
    return true
  }

  async run(): Promise<number> {
    const { args, flags, given } = this.input(PinLsCommand)
    const { cid } = args
    refuseTogether(given, 'largest', ['newest'])
    const total = (['by', 'total'] as const).find((flag) => Boolean(flags[flag]))
    if (total !== undefined || (flags.count && flags.size)) {
      if (cid) throw new ExitError(`error : --${total ?? 'count'} cannot be combined with a CID`)
      refuseTogether(given, total ?? 'count', ['filter', 'limit', 'newest', 'largest'])
      return this.ask((client, output) => this.#printTotals(client, output, flags))
    }
    return this.ask(async (client, output) => {
      const isCsv = output.encoding === 'csv'
      const size = (flags.size || flags.largest || output.isTable || isCsv) && !flags.count
      const details = { size, owners: size && output.isTable }
      const printer = {
        ...(size ? sizedPinPrinter : pinPrinter)(await namesFor(client, output)),
        ...(isCsv && { csv: (await import('../../list/csv-columns.ts')).CELLS })
      }
      if (cid !== undefined && cid !== '') {
        refuseSelection(given, 'a CID')
        output.print(printer, await client.allocation(readCid(cid, 'parsing cid'), details))
        return
      }
      const types = this.#readTypes(flags.filter)
      const pins = selectPins(client, flags, {
        all: (selection) => client.allocations(types, { ...selection, ...details, lazyCids: true }),
        page: (options) => client.allocationPage(types, { ...options, ...details })
      })
      await this.#warnOfUnsized(client, flags)
      if (!flags.count) return output.printEach(printer, pins)
      const isWhole = types.includes('all') && !isSearch(flags) && !given.has('match')
      const count = isWhole ? await totalOf(client) : undefined
      output.raw(`${count ?? (await countPins(pins))}\n`)
    })
  }

  async #printTotals(client: ClusterClient, output: Output, values: Values): Promise<void> {
    const { printTotals, readGrouping } = await import('../../pin/report.ts')
    await requireExtended(client, 'sum the sizes of pins')
    const by = readGrouping(values.by)
    const totals = await client.allocationTotals({ ...(await readSelection(client, values)), by })
    await this.#warnOfUnsized(client, values)
    for (const note of printTotals(output, totals, by)) this.context.stderr.write(`${escapeControls(note)}\n`)
  }

  /** A bound on the size would otherwise hide the pins of unknown size in silence. */
  async #warnOfUnsized(client: ClusterClient, values: Values): Promise<void> {
    if (values['min-size'] + values['max-size'] === '') return
    const { minSize: _min, maxSize: _max, order: _order, ...others } = await readSelection(client, values)
    const { unknown } = (await client.allocationTotals(others)).total
    if (unknown > 0) this.context.stderr.write(`warning: omitting ${countOf(unknown)} of unknown size\n`)
  }

  /** Parses `--filter`, and ignores unknown types. As in the Go release, a filter without a known type lists all. */
  #readTypes(filter: string): PinType[] {
    const words = filter.split(',')
    if (words.some((word) => word === 'all' || word === '')) return ['all']
    const unknown = words.filter((word) => !(TYPES as readonly string[]).includes(word))
    if (unknown.length > 0)
      this.context.stderr.write(`warning: ignoring unknown pin type ${escapeControls(unknown.join(', '))}\n`)
    const types = TYPES.filter((type) => words.includes(type))
    return types.length === 0 || types.length === TYPES.length ? ['all'] : types
  }
}

/** @returns undefined if the peer cannot count: a Go peer refuses the last segment of the path as a bad CID */
async function totalOf(client: ClusterClient): Promise<number | undefined> {
  try {
    return await client.allocationCount()
  } catch (error) {
    if (error instanceof ApiError && error.status === 400) return undefined
    throw error
  }
}
