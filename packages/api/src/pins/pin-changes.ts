import type { Pin, PinOptions } from './pin.ts'

/** Changes of a pin. Absent options stay as they are. */
export interface PinChanges extends Partial<Omit<PinOptions, 'metadata' | 'pinUpdate' | 'shardSize'>> {
  /** Entries to set, or to remove if the value is `null`. Other entries are kept. A `null` map removes all entries. */
  metadata?: Readonly<Record<string, string | null>> | null
}

/** A copy of the pin with the changes applied. */
export function withPinChanges(pin: Pin, { metadata, ...options }: PinChanges): Pin {
  const { mode = pin.mode } = options
  return {
    ...pin,
    ...options,
    ...(mode !== pin.mode && { maxDepth: mode === 'direct' ? 0 : -1 }),
    ...(metadata !== undefined && { metadata: mergeMetadata(pin.metadata, metadata) })
  }
}

function mergeMetadata(
  before: Pin['metadata'],
  changes: NonNullable<PinChanges['metadata']> | null
): Record<string, string> {
  const merged = changes === null ? {} : { ...before, ...changes }
  return Object.fromEntries(Object.entries(merged).filter((entry): entry is [string, string] => entry[1] !== null))
}
