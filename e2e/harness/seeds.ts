/**
 * Seeds of a randomized long test. `IPFS_CLUSTER_TEST_SEED` replaces the first seed, and `IPFS_CLUSTER_TEST_RUNS` the
 * count. With a seed and no count, only that seed runs, to reproduce a failure.
 *
 * @throws Error if a variable is not a non-negative integer
 */
export function seeds(defaults: { first: number; count: number }): number[] {
  const isSet = process.env['IPFS_CLUSTER_TEST_SEED'] !== undefined
  // jest.config.mjs has replaced `random` with a number.
  const first = isSet ? readInteger('IPFS_CLUSTER_RUN_SEED') : undefined
  const count = readInteger('IPFS_CLUSTER_TEST_RUNS') ?? (first === undefined ? defaults.count : 1)
  return Array.from({ length: count }, (_, i) => (first ?? defaults.first) + i)
}

function readInteger(name: string): number | undefined {
  const text = process.env[name]
  if (text === undefined) return undefined
  if (!/^\d{1,15}$/.test(text)) throw new Error(`${name} is '${text}': set it to a non-negative integer`)
  return Number(text)
}
