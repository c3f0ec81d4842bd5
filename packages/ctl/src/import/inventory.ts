import { FingerprintSet } from '@ipfs-cluster/dag'
import type { CID } from 'multiformats/cid'
import type { Destination } from './destination.ts'
import { changesIfListed, covers, isListedBy, isTemporary } from './ownership.ts'
import type { Placement } from './placement.ts'
import { ReplicaCheck } from './replicas.ts'
import type { Verdict } from './replicas.ts'
import type { Report } from './report.ts'
import type { SourcePin } from './sources/interface.ts'

/** The strongest mode in which a source can list a pin without causing a change. */
const UP_TO_DATE = { never: 1, direct: 2, recursive: 3 } as const

const PENDING = 1
const MISSING = 2

/** The pins of the destination before the import, as fingerprints. */
export class Inventory {
  /** Number of pins that the source listed in earlier imports. */
  imported = 0
  readonly #pins = new FingerprintSet()
  readonly #temporary = new FingerprintSet()
  readonly #incomplete = new FingerprintSet()

  static async read(destination: Destination, label: string, placement: Placement, report: Report): Promise<Inventory> {
    const inventory = new Inventory()
    const check = new ReplicaCheck()
    for await (const pin of destination.pins()) {
      const isPlaced = placement.changesFor(pin) === undefined && (await placement.refusalOf(pin)) === undefined
      const mode = (['recursive', 'direct'] as const).find(
        (each) => isPlaced && covers(pin, each) && changesIfListed(pin, label, each) === undefined
      )
      inventory.#pins.add(pin.cid.bytes, UP_TO_DATE[mode ?? 'never'])
      if (isTemporary(pin)) inventory.#temporary.add(pin.cid.bytes)
      if (isListedBy(pin, label)) inventory.imported++
      check.add(pin)
      report.progress('Reading the pinset', inventory.#pins.size)
    }
    let checked = 0
    for await (const [{ cid }, { state }] of check.run(destination)) {
      if (state !== 'complete') inventory.#incomplete.add(cid.bytes, state === 'pending' ? PENDING : MISSING)
      report.progress('Checking replicas', ++checked, inventory.#pins.size)
    }
    return inventory
  }

  has(cid: CID): boolean {
    return this.#pins.has(cid.bytes)
  }

  /** True if the pin exists, and its options need no change. */
  isUpToDate({ cid, mode }: SourcePin): boolean {
    return this.#pins.get(cid.bytes) >= UP_TO_DATE[mode]
  }

  isTemporary(cid: CID): boolean {
    return this.#temporary.has(cid.bytes)
  }

  /** The state of a pin that lacked replicas. Undefined for any other CID. */
  shortfall(cid: CID): Exclude<Verdict['state'], 'complete'> | undefined {
    return ([undefined, 'pending', 'missing'] as const)[this.#incomplete.get(cid.bytes)]
  }
}
