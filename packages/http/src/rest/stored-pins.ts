import { ClusterError, SizedPin } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import {
  decodePin,
  keyToText,
  LineBuffer,
  pinKeyToCid,
  putStoredPin
} from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import type { PinLines, StoredPin } from '@ipfs-cluster/core/internal-do-not-import/state'
import { messageOf } from '@ipfs-cluster/runtime'
import { ItemsLeftOutError } from '../reply/failure.ts'
import type { LineBytes } from '../reply/reply.ts'

/** Maximum number of damaged pins that get their own error message. The others are only counted. */
const MAX_DAMAGE_ERRORS = 10

/** Size of the yielded lines in bytes: about a page of the pinset. */
const CHUNK_SIZE = 100 * 1024

/**
 * Lists pins as lines of JSON. Damaged pins are omitted, and reported in an error at the end.
 *
 * @throws ItemsLeftOutError if a pin was damaged
 */
export async function* pinLines(batches: AsyncIterable<PinLines>): AsyncGenerator<LineBytes, void, undefined> {
  const damage = new DamageReport()
  for await (const lines of batches) {
    for (const { key, cause } of lines.unreadable) damage.add(key, cause)
    if (lines.bytes.length > 0) yield lines
  }
  damage.throwIfAny()
}

/**
 * Encodes stored pins as lines of JSON, many at once. Damaged pins are omitted, and reported in an error at the end.
 *
 * @throws ItemsLeftOutError if a pin was damaged
 */
export function storedPinLines(
  batches: AsyncIterable<readonly StoredPin[]> | Iterable<readonly StoredPin[]>
): AsyncGenerator<LineBytes, void, undefined> {
  return linesOf(batches, (line, { key, value }) => putStoredPin(line, key, value))
}

/** Like {@link storedPinLines}, with the details that `attach` adds. Slower, because it decodes the pins. */
export async function* sizedPinLines(
  batches: AsyncIterable<readonly StoredPin[]> | Iterable<readonly StoredPin[]>,
  attach: (pins: Pin[]) => Promise<SizedPin[]>
): AsyncGenerator<LineBytes, void, undefined> {
  const damage = new DamageReport()
  const buffer = new LineBuffer()
  for await (const batch of batches) {
    const pins = batch.flatMap(({ key, value }) => {
      try {
        return { ...decodePin(value), cid: pinKeyToCid(key) }
      } catch (cause) {
        damage.add(key, cause)
        return []
      }
    })
    for (const pin of await attach(pins)) buffer.put(Buffer.from(SizedPin.toLine(pin)))
    if (buffer.length > 0) yield takeLines(buffer)
  }
  damage.throwIfAny()
}

/**
 * Like {@link storedPinLines}, for any items that are encoded from stored pins.
 *
 * @param put - writes a line
 */
export async function* linesOf<T extends { readonly key: string }>(
  batches: AsyncIterable<readonly T[]> | Iterable<readonly T[]>,
  put: (line: LineBuffer, item: T) => void
): AsyncGenerator<LineBytes, void, undefined> {
  const damage = new DamageReport()
  const buffer = new LineBuffer()
  for await (const batch of batches) {
    for (const item of batch) {
      const start = buffer.length
      try {
        put(buffer, item)
      } catch (cause) {
        buffer.truncate(start)
        damage.add(item.key, cause)
      }
      if (buffer.length >= CHUNK_SIZE) yield takeLines(buffer)
    }
    if (buffer.length > 0) yield takeLines(buffer)
  }
  damage.throwIfAny()
}

function takeLines(buffer: LineBuffer): LineBytes {
  const bytes = buffer.takeBytes()
  return { bytes, release: () => bytes.buffer.transfer(0) }
}

/** Errors about damaged pins. */
class DamageReport {
  readonly #errors: ClusterError[] = []
  #count = 0

  add(key: string, cause: unknown): void {
    this.#count++
    if (this.#errors.length === MAX_DAMAGE_ERRORS) return
    const message = `the stored pin of ${keyToText(key)} cannot be read: ${messageOf(cause)}`
    this.#errors.push(new ClusterError('ERR_PIN_UNREADABLE', message, { cause }))
  }

  throwIfAny(): void {
    if (this.#count === 0) return
    const others = this.#count - this.#errors.length
    const rest = others > 0 ? [new ClusterError('ERR_PIN_UNREADABLE', `${others} more pins cannot be read`)] : []
    throw new ItemsLeftOutError([...this.#errors, ...rest], `${this.#count} pins cannot be read`)
  }
}
