import { REDUNDANCY_CODES } from '../content/add.ts'
import type { AddParams, ErasureCode, Redundancy } from '../content/add.ts'
import { ClusterError } from '../errors.ts'

/**
 * Combines a redundancy level with an explicit erasure code. Returns the level if both mean the same code, because the
 * level also defines which losses must be tolerated.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` if the level and the code contradict each other
 */
export function chooseRedundancy(level: Redundancy, code: ErasureCode): AddParams['redundancy'] {
  if (level === 'none') return code
  const { data, parity } = REDUNDANCY_CODES[level]
  if (data === code.data && parity === code.parity) return level
  throw new ClusterError(
    'ERR_BAD_REQUEST',
    `redundancy ${level} uses ${data} data and ${parity} parity shards, not ${code.data} and ${code.parity}: ` +
      'specify either a redundancy level or shard counts'
  )
}
