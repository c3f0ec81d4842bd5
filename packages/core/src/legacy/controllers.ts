/**
 * Converts the pins of the mains up to fe4d6e92, whenever they appear: at an upgrade, in an import or from a backup.
 *
 * Invariant: each step is one compare-and-swap of a pin, and removes none. An unconverted pin is only kept for longer.
 *
 * Restart: the first scan finds what is left.
 */
import { parseCid, tryParseCid, withControl } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { OWN_PREFIX } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import type { CID } from 'multiformats/cid'
import type { PinWriter } from '../consensus/index.ts'
import { RELEASES } from '../consensus/records/index.ts'
import type { Records } from '../consensus/records/index.ts'
import { readManifest } from '../content/shards/manifest.ts'
import type { Controller } from '../controllers/runtime/index.ts'
import type { IpfsConnector } from '../ipfs/index.ts'
import { MAX_PARALLEL_CHANGES } from '../operations/pin/defaults.ts'
import type { Replacements } from '../operations/pin/replacements.ts'
import { decodePin, pinKeyToCid, ProtobufReader } from '../state/codec/index.ts'
import { isSamePin } from '../state/codec/pin.ts'
import { isCodedPin, isCodedShard } from '../state/coded-pins.ts'
import type { PinState } from '../state/index.ts'
import { mayHaveEarlierControl, withEarlierControl } from './pin-metadata.ts'

/** Milliseconds after which the next peer converts a pin, because its coordinator may not be upgraded yet. */
const TAKEOVER = 5000

/** The pending replacements of fe4d6e92, by the old CID. The key `c` belongs to the CRDT. */
const REPLACING = `${OWN_PREFIX}/replacing/`

export interface LegacyComponents {
  datastore: Datastore
  state: Pick<PinState, 'get' | 'has'>
  writer: PinWriter
  records: Records
  ipfs: Pick<IpfsConnector, 'getBlock'>
  replacements: Pick<Replacements, 'start'>
}

export function legacyControllers(components: LegacyComponents): Controller[] {
  return [metadataController(components), shardsController(components), replacementsController(components)]
}

function metadataController({ state, writer, records }: LegacyComponents): Controller {
  return {
    name: 'legacy-metadata',
    needs: ['pinset', 'records'],
    takeoverAfter: TAKEOVER,
    concurrency: MAX_PARALLEL_CHANGES,
    pins: {
      filter: () => (view) => mayHaveEarlierControl(view.metadata),
      select: (pin) => withEarlierControl(pin, true) !== pin
    },
    async reconcile(key, { signal, coordinates }) {
      const pin = await state.get(pinKeyToCid(key), { signal })
      if (pin === undefined) return
      const wasRequested = (await records.index.owners(key)).length > 0 || (await records.has(RELEASES, key))
      const converted = withEarlierControl(pin, wasRequested)
      if (converted === pin) return
      return coordinates(pin.cid) && (await writer.swap(pin, converted, 'edit', { signal })) ? undefined : 'wait'
    }
  }
}

/**
 * Marks the erasure-coded pins of 564076a1 and their shards, which looked like those of any sharded pin. Only an index
 * shard gives them away in a scan, so it is marked last.
 */
function shardsController({ state, writer, ipfs }: LegacyComponents): Controller {
  return {
    name: 'legacy-shards',
    needs: ['pinset'],
    takeoverAfter: TAKEOVER,
    async *keys({ scan }) {
      const roots: string[] = []
      let hasUnmarked = false as boolean
      await scan((views) => {
        for (const view of views) {
          if (view.type === 'meta-pin') roots.push(view.key)
          else if (view.type === 'shard-pin' && !view.metadata.includes('tolerance":'))
            hasUnmarked ||= isIndexShard(view.decode())
        }
      })
      if (hasUnmarked) yield* roots
    },
    async reconcile(key, { signal, coordinates }) {
      const root = await state.get(pinKeyToCid(key), { signal })
      const manifest = root && (await readManifest(ipfs, root, { signal }))
      if (root === undefined || manifest === undefined) return undefined
      if (!isCodedPin(root)) {
        const coded: Pin = { ...root, mode: 'recursive', maxDepth: -1 }
        if (!coordinates(root.cid) || !(await writer.swap(root, coded, 'edit', { signal }))) return 'wait'
      }
      const mark = (pin: Pin | undefined): Pin | undefined =>
        isUnmarked(pin) ? withControl(pin, { tolerance: manifest.code.parity }) : undefined
      for (const cid of manifest.groups.flat()) {
        if (!isUnmarked(await state.get(cid, { signal }))) continue
        if (!coordinates(root.cid)) return 'wait'
        await writer.update(cid, 'edit', mark, { signal })
      }
      return undefined
    }
  }
}

/** Without an erasure code, only the first shard has no reference. */
function isIndexShard({ reference, name }: Pin): boolean {
  return reference === null && /-shard-[1-9]\d*$/.test(name)
}

function isUnmarked(pin: Pin | undefined): pin is Pin {
  return pin?.type === 'shard-pin' && !isCodedShard(pin) && pin.metadata?.['erasure-tolerance'] === undefined
}

/** Moves the replacements that this peer had pending into their pins. A pin that has changed since then stays. */
function replacementsController({ datastore, state, replacements }: LegacyComponents): Controller {
  return {
    name: 'legacy-replacements',
    needs: ['pinset'],
    async *keys({ signal }) {
      for await (const keys of datastore.keys({ prefix: REPLACING }, { signal }))
        yield* keys.filter((key) => tryParseCid(key.slice(REPLACING.length)) !== undefined)
    },
    async reconcile(key, { signal }) {
      const value = await datastore.get(key)
      if (value === undefined) return
      const { old, successor } = readReplacement(value)
      if (old && successor && isSamePin(await state.get(old.cid, { signal }), old) && (await state.has(successor)))
        await replacements.start(old.cid, successor)
      await datastore.delete(key, { sync: true })
    }
  }
}

function readReplacement(value: Uint8Array): { old?: Pin; successor?: CID } {
  const replacement: { old?: Pin; successor?: CID } = {}
  for (const reader = new ProtobufReader(value); reader.next();) {
    if (reader.field === 1) replacement.successor = parseCid(reader.string())
    else if (reader.field === 2) replacement.old = decodePin(reader.bytes())
    else reader.skip()
  }
  return replacement
}
