/**
 * Thrown if a datastore cannot be read completely, so none of its data may be used. The message names the file and the
 * problem.
 */
export class UnreadableDatastoreError extends Error {
  override readonly name = 'UnreadableDatastoreError'
  /**
   * `damaged`: files are missing, truncated, or do not match their checksums. `unsupported`: a format or feature that
   * no known release of IPFS Cluster writes.
   */
  readonly reason: 'damaged' | 'unsupported'

  constructor(reason: UnreadableDatastoreError['reason'], message: string, options?: ErrorOptions) {
    super(message, options)
    this.reason = reason
  }
}

/** Throws an {@link UnreadableDatastoreError} for a damaged file. */
export function damaged(file: string, problem: string): never {
  throw new UnreadableDatastoreError('damaged', `${file}: ${problem}`)
}

/** Throws an {@link UnreadableDatastoreError} for an unsupported feature. */
export function unsupported(file: string, feature: string): never {
  throw new UnreadableDatastoreError('unsupported', `${file}: unsupported: ${feature}`)
}

/** Runs a decoder. Converts the RangeError that it throws at the end of the bytes to the error for a damaged file. */
export function decoding<T>(file: string, decode: () => T): T {
  try {
    return decode()
  } catch (err) {
    if (!(err instanceof RangeError)) throw err
    throw new UnreadableDatastoreError('damaged', `${file}: ${err.message}`, { cause: err })
  }
}
