/** Weights are int64 on the wire. */
const MAX = 2n ** 63n - 1n

/** True if the number fits into an int64. */
export function isInt64(value: bigint): boolean {
  return value >= -MAX - 1n && value <= MAX
}
