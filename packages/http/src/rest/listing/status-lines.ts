import { emptyPin, GlobalPinInfo, PinInfoShort, quote, stringify, Time, UNDEFINED_CID } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { decodeStatusEntry, settledInfo } from '@ipfs-cluster/core/internal-do-not-import/peer'
import type { StatusEntry, SettledStatus } from '@ipfs-cluster/core'
import type { LineBuffer } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import type { PeerStatus } from '@ipfs-cluster/core/pintracker'
import type { PinView } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { LineBytes } from '../../reply/reply.ts'
import { linesOf } from '../stored-pins.ts'

/** Quotes within strings are escaped, so this matches only the key. */
const TIMESTAMP = '"timestamp":"'
const ZERO_TIME = Time.ZERO.toString()

/**
 * Formats pins with their status as lines of JSON, many at once. Damaged pins are reported at the end, as for stored
 * pins.
 *
 * @throws ItemsLeftOutError if a pin was damaged
 */
export function statusLines(
  batches: AsyncIterable<readonly StatusEntry[]>
): AsyncGenerator<LineBytes, void, undefined> {
  const entries = new PeerEntries()
  return linesOf(batches, (line, status) => putStatus(line, status, entries))
}

function putStatus(line: LineBuffer, status: StatusEntry, entries: PeerEntries): void {
  const { pin, peers } = status
  if (pin === undefined || pin.isDamaged) {
    line.text(GlobalPinInfo.toLine(decodeStatusEntry(status)))
    return
  }
  let peerMap = ''
  for (const peer of peers) peerMap += (peerMap === '' ? '' : ',') + entryOf(peer, pin, entries)
  line.latin1(pin.statusJson(peerMap))
}

function entryOf(peer: PeerStatus, pin: PinView, entries: PeerEntries): string {
  if (peer.info !== undefined) return entryText(peer.info.peer, peer.info)
  const { before, after } = entries.of(peer)
  const isConverted = peer.source.isRemote === true && !pin.timestamp.endsWith('Z')
  return before + (isConverted ? new Time(pin.seconds, 0, 0).toString() : pin.timestamp) + after
}

/** Encodes an entry of `peer_map` with one character for each UTF-8 byte, as {@link PinView.statusJson} requires. */
function entryText(peer: PeerId, info: PinInfoShort): string {
  return Buffer.from(`${quote(peer)}:${stringify(PinInfoShort.toJSON(info))}`).toString('latin1')
}

/** JSON of an entry of `peer_map`, split at its timestamp. */
interface PeerEntry {
  readonly before: string
  readonly after: string
}

/** Caches the entries of `peer_map`, which differ only in their timestamps. */
class PeerEntries {
  readonly #entries = new WeakMap<SettledStatus, PeerEntry>()

  of(status: SettledStatus): PeerEntry {
    let entry = this.#entries.get(status)
    if (entry === undefined) {
      entry = peerEntry(status)
      this.#entries.set(status, entry)
    }
    return entry
  }
}

function peerEntry({ source, status }: SettledStatus): PeerEntry {
  const info = settledInfo({ ...emptyPin(UNDEFINED_CID), timestamp: Time.ZERO }, source, status)
  const text = entryText(source.peerId, info)
  const at = text.indexOf(TIMESTAMP) + TIMESTAMP.length
  return { before: text.slice(0, at), after: text.slice(at + ZERO_TIME.length) }
}
