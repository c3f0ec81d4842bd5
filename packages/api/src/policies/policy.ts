import { formatGoDuration, parseDuration } from '../duration.ts'
import { absentable, boolean, choice, emptyMeans, integer, list, parsed, record, text } from '../json/codec.ts'
import { field, optional, storedStruct, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'
import { RebalancePlanInfo } from '../peers/operator.ts'

/** Key in the metadata of a pin whose value is the name of its placement policy. */
export const POLICY_KEY = 'policy'

/** The number of replicas of each pin. */
export interface PolicyReplicas extends Infer<typeof PolicyReplicas> {}
export const PolicyReplicas = struct('PolicyReplicas', {
  /** Minimum number of replicas. A pin is refused if fewer eligible peers are available. */
  min: field('min', integer),
  /** Number of replicas if enough eligible peers are available. */
  max: field('max', integer)
})

/** The distribution of replicas across the values of a tag. */
export interface PolicySpread extends Infer<typeof PolicySpread> {}
export const PolicySpread = struct('PolicySpread', {
  /** Name of the tag, such as `site`. */
  tag: field('tag', text),
  /** Minimum number of different values among the peers of each pin. */
  atLeast: field('at_least', integer)
})

/** The transition of old pins to another policy. */
export interface PolicyTransition extends Infer<typeof PolicyTransition> {}
export const PolicyTransition = struct('PolicyTransition', {
  /**
   * Time since the timestamp of the pin. The value is a duration such as `90d` in JSON, and milliseconds in TypeScript.
   */
  age: field('age', parsed('a duration', 0, formatGoDuration, parseDuration)),
  /** Name of the next policy. */
  policy: field('policy', text)
})

/** A placement policy. It sets either `replicas` or `redundancy`. */
export interface Policy extends Infer<typeof Policy> {}
export const Policy = struct('Policy', {
  /** Up to 63 lowercase letters, digits and characters of `._-`. */
  name: field('name', text),
  replicas: optional('replicas', absentable(PolicyReplicas)),
  /** Level of erasure coding. */
  redundancy: optional('redundancy', absentable(choice('a redundancy level', ['standard', 'strong', 'max'] as const))),
  /** Allowed values by tag name. A peer must match every tag. */
  require: optional('require', absentable(record(list(text)))),
  /** Forbidden values by tag name. */
  forbid: optional('forbid', absentable(record(list(text)))),
  spread: optional('spread', absentable(PolicySpread)),
  /** Accept the tags that untrusted peers report. By default, a policy that uses tags excludes untrusted peers. */
  allowUntrusted: optional('allow_untrusted', absentable(boolean)),
  after: optional('after', absentable(PolicyTransition)),
  /** Maximum number of pins of this policy that the cluster transitions or converts each hour. The default is 1000. */
  changesPerHour: optional('changes_per_hour', absentable(integer))
})

/** A policy as peers store it. */
export interface StoredPolicy extends Infer<typeof StoredPolicy> {}
export const StoredPolicy = storedStruct('StoredPolicy', {
  policy: field('policy', Policy),
  /** True if the policy was removed. It still applies to pins that were created during the removal. */
  removed: optional('removed', boolean)
})

/** The policy of pins that specify neither a policy nor replication options. */
export interface DefaultPolicy extends Infer<typeof DefaultPolicy> {}
export const DefaultPolicy = storedStruct('DefaultPolicy', {
  /** Name of the policy. Empty if the replication factors in `service.json` apply. */
  name: field('name', emptyMeans(text, 'No default policy'))
})

/** The pins of a policy. */
export interface PolicyUsage extends Infer<typeof PolicyUsage> {}
export const PolicyUsage = struct('PolicyUsage', {
  /** Number of pins, without shards. */
  pins: field('pins', integer),
  /**
   * Number of pins and shards whose allocations or replication factors violate the policy, or whose move is overdue.
   */
  violations: field('violations', integer),
  /** Number of pins and shards that cannot be checked, because the tags of one of their peers are unknown. */
  unchecked: field('unchecked', integer),
  /** Number of pins that are old enough for the next policy. */
  due: field('due', integer),
  /** The first violations, each with its CID and reason. */
  examples: field('examples', list(text))
})

/** A policy and its version. */
export interface VersionedPolicy extends Infer<typeof VersionedPolicy> {}
export const VersionedPolicy = struct('VersionedPolicy', {
  policy: field('policy', Policy),
  /** Version of the policy, which is also its entity tag for `If-Match`. */
  version: field('version', text),
  /** True for the default policy of the cluster. */
  isDefault: field('default', boolean)
})

/** A policy and its state in the cluster. */
export interface PolicyInfo extends Infer<typeof PolicyInfo> {}
export const PolicyInfo = struct('PolicyInfo', {
  ...StoredPolicy.fields,
  /** Version of the policy, which is also its entity tag for `If-Match`. */
  version: field('version', text),
  /** True for the default policy of the cluster. */
  isDefault: field('default', boolean),
  /** Number of eligible peers, including peers that are down. */
  peers: field('peers', integer),
  /** Reasons why the cluster cannot satisfy the policy. Each begins with the setting that fails. */
  problems: field('problems', list(text)),
  /** Settings that have no effect, such as a tag that no peer has. */
  warnings: field('warnings', list(text)),
  /** Omitted until the pinset has been scanned. */
  usage: optional('usage', absentable(PolicyUsage)),
  /** The changes that rebalancing would make to correct the violations. Set only in a dry run. */
  plan: optional('plan', absentable(RebalancePlanInfo))
})
