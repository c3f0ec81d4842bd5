import { escapeControls } from '@ipfs-cluster/api'
import type { PinType } from '@ipfs-cluster/api'
import { arg, bool, string } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { CtlCommand } from '../../command.ts'
import { selectionFlags } from '../../arguments/flags.ts'
import { pinPrinter, sizedPinPrinter } from '../../output/pin.ts'
import { readCid } from '../../arguments/parse.ts'
import { namesFor } from '../../peer-names.ts'
import { countPins, isSearch, refuseSelection, selectPins } from '../../arguments/selection.ts'

const TYPES: readonly PinType[] = ['pin', 'meta-pin', 'clusterdag-pin', 'shard-pin']

export class PinLsCommand extends CtlCommand {
  static override summary = 'List the pins in the cluster'
  static override description = `
Lists the pins and the peers that they are allocated to. Pass a CID to show a
single pin. To check whether the peers have actually pinned the content, run
"status". With "--enc table", the list includes the users and aliases that own
each pin, and the names that they gave it.

To search the pinset, use --name, --metadata, --replicas, --peer or --owner. To
select pins by type, use --filter with these values:

  - all: every type (default)
  - pin: ordinary pins
  - meta-pin: root CIDs of sharded content
  - clusterdag-pin: shard lists of sharded content
  - shard-pin: individual shards
`
  static override usage = '[CID]'
  static override flags = {
    filter: string({ default: 'all', summary: 'pin types to list, separated by commas', choices: ['all', ...TYPES] }),
    size: bool({ summary: 'show the size of each pin (tables always show it)' }),
    ...selectionFlags
  }
  static override args = { cid: arg({ description: 'CID of a pin' }) }

  async run(): Promise<number> {
    const { args, flags, given } = this.input(PinLsCommand)
    return this.ask(async (client, output) => {
      const { cid } = args
      const size = (flags.size || output.isTable) && !flags.count
      const details = { size, owners: size && output.isTable }
      const printer = (size ? sizedPinPrinter : pinPrinter)(await namesFor(client, output))
      if (cid !== undefined && cid !== '') {
        refuseSelection(given, 'a CID')
        output.print(printer, await client.allocation(readCid(cid, 'parsing cid'), details))
        return
      }
      const types = this.#readTypes(flags.filter)
      const pins = selectPins(client, flags, {
        all: () => client.allocations(types, { ...details, lazyCids: true }),
        page: (options) => client.allocationPage(types, { ...options, ...details })
      })
      if (!flags.count) return output.printEach(printer, pins)
      const isTotal = types.includes('all') && !isSearch(flags) && !given.has('match')
      const total = isTotal ? await totalOf(client) : undefined
      output.raw(`${total ?? (await countPins(pins))}\n`)
    })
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
