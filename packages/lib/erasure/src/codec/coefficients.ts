import { divide, multiply } from './field.ts'

/**
 * Returns the coefficients of a shard as a linear combination of others, `wanted = Σ coefficient[i] × shards[i]` for
 * each byte. The same formula computes parity from data, and lost shards from the remaining ones.
 *
 * The shards are the values of a polynomial at 0, 1, 2 ... whose degree is below the number of data shards, so any
 * values of that number determine it (Lagrange interpolation). The first values are the data, which makes the code the
 * same as the systematic Vandermonde matrix of Backblaze and
 * [klauspost/reedsolomon](https://github.com/klauspost/reedsolomon).
 *
 * @param shards - indices of different shards, as many as there are data shards
 */
export function coefficientsOf(wanted: number, shards: readonly number[]): Uint8Array {
  return Uint8Array.from(shards, (shard) => {
    let coefficient = 1
    for (const other of shards) {
      if (other !== shard) coefficient = multiply(coefficient, divide(wanted ^ other, shard ^ other))
    }
    return coefficient
  })
}
