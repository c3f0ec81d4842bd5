import type { PinType } from '@ipfs-cluster/api'
import { arg, string } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { selectionFlags } from '../../arguments/flags.ts'
import { namedPinPrinter, pinPrinter } from '../../output/pin.ts'
import { readCid } from '../../arguments/parse.ts'
import { peerNames } from '../../peer-names.ts'
import { countItems, refuseSelection, selectItems } from '../../arguments/selection.ts'

const TYPES: readonly PinType[] = ['pin', 'meta-pin', 'clusterdag-pin', 'shard-pin']

export class PinLsCommand extends CtlCommand {
  static override summary = 'List the items of the pinset'
  static override description = `
Lists the items of the pinset and the peers that each is allocated to, or shows one of them.
Use "status" for their status on the peers.

The types for --filter, which applies to the whole pinset:
  - all (default)
  - pin (ordinary pins, recursive or direct)
  - meta-pin (sharded items)
  - clusterdag-pin (lists of the shards of an item)
  - shard-pin (shards)

--name, --meta and --newest select items, --limit ends the list early, and --count prints the
number of items.
`
  static override usage = '[CID]'
  static override flags = {
    filter: string({ default: 'all', summary: 'types of pins, separated by commas', choices: ['all', ...TYPES] }),
    ...selectionFlags
  }
  static override args = { cid: arg({ description: 'CID of one item' }) }

  async run(): Promise<number> {
    const { args, flags, given } = this.input(PinLsCommand)
    return this.ask(async (client, output) => {
      const { cid } = args
      const printer = output.isNarrow ? namedPinPrinter(await peerNames(client)) : pinPrinter
      if (cid !== undefined && cid !== '') {
        refuseSelection(given, 'a CID')
        output.print(printer, await client.allocation(readCid(cid, 'parsing cid')))
        return
      }
      const types = this.#readTypes(flags.filter)
      const pins = selectItems(client, flags, {
        all: () => client.allocations(types),
        page: (options) => client.allocationPage(types, options)
      })
      if (flags.count) output.raw(`${await countItems(pins)}\n`)
      else await output.printEach(printer, pins)
    })
  }

  /** Ignores unknown types. An empty filter must not be sent, as it selects everything. */
  #readTypes(filter: string): PinType[] {
    const words = filter.split(',')
    if (words.some((word) => word === 'all' || word === '')) return ['all']
    const unknown = words.filter((word) => !(TYPES as readonly string[]).includes(word))
    if (unknown.length > 0) this.context.stderr.write(`warning: no pins are of type ${unknown.join(', ')}\n`)
    const types = TYPES.filter((type) => words.includes(type))
    return types.length === TYPES.length ? ['all'] : types
  }
}
