/** Normalizes an item of an entry's content to a list of pieces. */
export function piecesOf(item: Uint8Array | readonly Uint8Array[]): readonly Uint8Array[] {
  return item instanceof Uint8Array ? [item] : item
}

/** Concatenates pieces. A single one is not copied. */
export function joined(pieces: readonly Uint8Array[]): Uint8Array {
  const [only] = pieces
  return only !== undefined && pieces.length === 1 ? only : Buffer.concat(pieces)
}
