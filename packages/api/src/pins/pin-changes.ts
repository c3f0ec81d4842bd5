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

/** Returns the changes without the options and the metadata entries that a pin has already. */
export function withoutEqual(pin: Pin, { metadata, ...options }: PinChanges): PinChanges {
  // The same time can be written in several zones, and a list without entries can be null.
  const differs = (name: keyof typeof options): boolean =>
    name === 'expireAt'
      ? options.expireAt?.seconds !== pin.expireAt.seconds
      : String(options[name] ?? '') !== String(pin[name] ?? '')
  const entries = Object.entries(metadata ?? {}).filter(([key, value]) => (pin.metadata?.[key] ?? null) !== value)
  return {
    ...Object.fromEntries(Object.entries(options).filter(([name]) => differs(name as keyof typeof options))),
    ...((entries.length > 0 || metadata === null) && { metadata: metadata && Object.fromEntries(entries) })
  }
}

function mergeMetadata(
  before: Pin['metadata'],
  changes: NonNullable<PinChanges['metadata']> | null
): Record<string, string> {
  const merged = changes === null ? {} : { ...before, ...changes }
  return Object.fromEntries(Object.entries(merged).filter((entry): entry is [string, string] => entry[1] !== null))
}
