/**
 * @packageDocumentation
 *
 * The background work of placement policies: old pins get the next policy, and content is converted between replicas
 * and erasure coding (docs/dev/decisions/0059-placement-policies.md).
 */
export { Transitions } from './transitions.ts'
export { shardPolicyController } from './shard-policies.ts'
