/**
 * Finds the pins of the operator that have no size, such as those from the Go release, and measures them from local
 * blocks at the pace of the scrub.
 *
 * Invariant: one holder measures each pin, as long as the peers agree on who holds it. Nothing is downloaded.
 */
import { cidToText, PinTypeBits } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { isMeasurable } from '../../allocation/recorded-sizes.ts'
import { SIZES } from '../../consensus/records/index.ts'
import { withPause } from '../../content/shards/index.ts'
import { isNodeUnreachable } from '../../ipfs/index.ts'
import { pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import { isRequested, listViews } from '../../state/index.ts'
import { READ_SHARE } from '../defaults.ts'
import type { Controller } from '../runtime/index.ts'
import type { SizesComponents } from './interface.ts'
import { measureStored } from './measure.ts'
import type { SizeRecorder } from './size-recorder.ts'

/** The number of pins that are read at once. No snapshot of the pinset stays open while they are measured. */
const PAGE_SIZE = 5000

/** @param hasUnknown - spares the scan if each pin has a size */
export function sizeSurvey(
  components: SizesComponents,
  recorder: SizeRecorder,
  hasUnknown: (options: AbortOptions) => Promise<boolean>
): Controller {
  const { log, peerId, consensus, records, ipfs } = components

  async function readPage(after: string, signal: AbortSignal): Promise<{ last: string | undefined; keys: string[] }> {
    const range = { signal, types: PinTypeBits.pin | PinTypeBits['meta-pin'], limit: PAGE_SIZE }
    const views = (await Array.fromAsync(listViews(consensus.state, { ...range, ...(after && { after }) }))).flat()
    const readable = views.filter(({ isDamaged }) => !isDamaged)
    const local = readable.filter((view) => isMeasurable(view) && (view.type !== 'pin' || view.isAllocatedTo(peerId)))
    const sizes = await records.getMany(
      SIZES,
      local.map(({ key }) => key),
      { signal }
    )
    const own = local.filter((view, i) => sizes[i] === undefined && measurerOf(components, view.decode()) === peerId)
    return { last: readable.at(-1)?.key, keys: own.map(({ key }) => key) }
  }

  return {
    name: 'size-survey',
    needs: ['pinset', 'records'],
    concurrency: 1,
    async *keys({ signal }) {
      for (let after = (await hasUnknown({ signal })) ? '' : undefined; after !== undefined;) {
        const from = after
        const page = await withPause(() => readPage(from, signal), { share: READ_SHARE, signal })
        yield* page.keys
        after = page.last
      }
    },
    async reconcile(key, { signal }) {
      const pin = await consensus.state.get(pinKeyToCid(key), { signal })
      if (pin === undefined || !isMeasurable(pin) || recorder.has(key) || (await records.has(SIZES, key))) return
      // The controller `measuring` charges the owners of a pin request.
      if (isRequested(pin) || (records.tracksRequests && (await records.index.owners(key)).length > 0)) return
      const pace = <T>(read: () => Promise<T>): Promise<T> => withPause(read, { share: READ_SHARE, signal })
      try {
        // The embedded node has the sizes of leaves in its index. Kubo reads each block, so each read is paced.
        const isCheap = pin.type === 'meta-pin' || (await pace(async () => ipfs.scrubsItself?.({ signal }))) === true
        const measure = (): Promise<number | undefined> =>
          measureStored(components, pin, { signal, ...(!isCheap && { pace }) })
        const bytes = await (isCheap ? pace(measure) : measure())
        if (bytes !== undefined) recorder.record(key, bytes, pin)
      } catch (err) {
        if (signal.aborted || isNodeUnreachable(err)) throw err
        log.debug(`could not measure ${cidToText(pin.cid)}: ${messageOf(err)}`)
      }
    }
  }
}

/** The first peer that can record the size of a pin. Go peers cannot. */
function measurerOf({ peerId, coordination, peerTable, holdings }: SizesComponents, pin: Pin): PeerId | undefined {
  const isHolder = (peer: PeerId): boolean =>
    pin.type === 'meta-pin' ||
    ((!pin.allocations?.length || pin.allocations.includes(peer)) && !holdings.lastMissing(peer).has(pinKey(pin.cid)))
  return coordination
    .ranking(pin.cid.bytes)
    .find((peer) => (peer === peerId || peerTable.get(peer).role === 'writer') && isHolder(peer))
}
