import { expiryWarning } from '@ipfs-cluster/api'
import { decodePin } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import type { PinState, StoredPin } from '@ipfs-cluster/core/internal-do-not-import/state'

const MAX_WARNINGS = 10

/** Passes through the pins of an import. At the end, warns about pins that expire sooner than the pins they replace. */
export async function* warnOfShortenedExpiries(
  pins: AsyncIterable<readonly StoredPin[]>,
  state: PinState,
  warn: (text: string) => void
): AsyncGenerator<readonly StoredPin[], void, undefined> {
  if ((await state.count()) === 0) {
    yield* pins
    return
  }
  const warnings: string[] = []
  let count = 0
  for await (const batch of pins) {
    const imported = new Map(batch.map(({ key, value }) => [key, value]))
    for (const { key, value } of await state.getStored([...imported.keys()])) {
      const warning = warningFor(value, imported.get(key) ?? value)
      if (warning === undefined) continue
      count++
      if (count <= MAX_WARNINGS) warnings.push(warning)
    }
    yield batch
  }
  for (const warning of warnings) warn(warning)
  if (count > MAX_WARNINGS) warn(`the import shortens the expiry of ${count} pins in total`)
}

function warningFor(before: Uint8Array, after: Uint8Array): string | undefined {
  try {
    return Buffer.compare(before, after) === 0 ? undefined : expiryWarning(decodePin(before), decodePin(after))
  } catch {
    // An import must be able to replace a damaged pin, so a decoding error only omits the warning.
    return undefined
  }
}
