/**
 * @packageDocumentation
 *
 * Content that the peer refuses to pin and to serve: the replicated denylist of the cluster, and the `.deny` files of this
 * machine (docs/dev/decisions/0066-denylists.md).
 */
export { Denials, spellingsOf } from './denials.ts'
export type * from './interface.ts'
