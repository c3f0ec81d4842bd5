/**
 * @packageDocumentation
 *
 * Sizes of pins: records the sizes that adds and fetches supply, measures other pins when needed, and stops fetches
 * that exceed the quotas of their owners (docs/dev/decisions/0055-users-and-records.md#sizes-and-quotas).
 */
export type { ClusterSizes } from './interface.ts'
export { Sizes } from './sizes.ts'
