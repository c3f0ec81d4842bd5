/** Prefixes in ascending order, each a factor of 1000, or of 1024 with an `i` after it. */
const PREFIXES = ['', 'K', 'M', 'G', 'T', 'P']

/**
 * Parses a size such as `500GB` or `2TiB`. Kubernetes quantities such as `10Gi` are valid, too.
 *
 * @returns bytes
 * @throws Error if the text is not a size
 */
export function parseByteSize(text: string): number {
  const [, number, prefix = '', binary] = /^\s*(\d+(?:\.\d+)?)\s*(?:([KMGTP])(i)?)?B?\s*$/i.exec(text) ?? []
  const power = PREFIXES.indexOf(prefix.toUpperCase())
  // An exponent is exact, unlike a product: 8.3 * 1e9 is above 8,300,000,000.
  const bytes = Math.ceil(binary === undefined ? Number(`${number}e${3 * power}`) : Number(number) * 1024 ** power)
  if (Number.isSafeInteger(bytes)) return bytes
  throw new Error(`invalid size ${JSON.stringify(text)}`)
}

/** Formats bytes exactly, in the largest unit that needs no fraction. */
export function formatByteSize(bytes: number): string {
  for (const [power, prefix] of [...PREFIXES.entries()].slice(1).reverse()) {
    if (bytes > 0 && bytes % 1000 ** power === 0) return `${bytes / 1000 ** power}${prefix}B`
    if (bytes > 0 && bytes % 1024 ** power === 0) return `${bytes / 1024 ** power}${prefix}iB`
  }
  return `${bytes}B`
}

/** Formats bytes for a message, such as `1.25 MB` or `64 MiB`. Binary units appear only where they are exact. */
export function readableSize(bytes: number): string {
  const exact = /^(\d{1,3})(.iB)$/.exec(formatByteSize(bytes))
  if (exact !== null) return `${exact[1]} ${exact[2]}`
  const rounded = Number(bytes.toPrecision(3))
  const power = Math.min(Math.floor(Math.log10(Math.max(1, rounded)) / 3), PREFIXES.length - 1)
  return power === 0 ? `${bytes} bytes` : `${rounded / 1000 ** power} ${PREFIXES[power]?.replace('K', 'k')}B`
}
