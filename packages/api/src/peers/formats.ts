/**
 * The formats and features that this version supports (docs/dev/spec/formats.md). A newer version can add more, but
 * uses an addition only after `peers upgrade` has made it a requirement in the cluster facts.
 */
import { list, text } from '../json/codec.ts'
import { field, struct, unknownFieldsOf } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'
import { quote } from '../json/value.ts'
import { VERSION } from '../version.ts'
import type { ClusterFacts } from './membership.ts'

/** The highest format of a peer directory that this version opens. */
export const DIRECTORY_FORMAT: number = 1

/** The feature that lets a pin remain valid without the blocks whose loss is accepted. */
export const ACCEPTED_LOSS_FEATURE = 'accepted-loss'

/**
 * Features that all writers need once any writer uses them. A name that starts with `access-` concerns the permissions
 * of clients.
 */
const ADDED_FEATURES: readonly string[] = [ACCEPTED_LOSS_FEATURE]

/** The features that `peers upgrade` requires. `format-N` raises the format of each peer directory to N. */
export const UPGRADE_FEATURES: readonly string[] = [
  ...Array.from({ length: DIRECTORY_FORMAT - 1 }, (_, i) => `format-${i + 2}`),
  ...ADDED_FEATURES
]

/** Maps the name of each feature to the version that made it a requirement. */
export type RequiredFeatures = ClusterFacts['requiredFeatures']

/** A requirement of the cluster that this version cannot meet. */
export interface Unsupported {
  /** Names the requirement, both versions and the next step. */
  readonly reason: string
  /** True if the peer must reject all client requests, and not only changes. */
  readonly concernsAccess: boolean
}

/** The result of `POST /peers/upgrade`. */
export interface ClusterUpgrade extends Infer<typeof ClusterUpgrade> {}
export const ClusterUpgrade = struct('ClusterUpgrade', {
  /** Version of the peer that has handled the request. */
  version: field('version', text),
  /** Features that the request has made required, or would in a dry run. */
  added: field('added', list(text))
})

/** The format of the peer directories of a cluster, as far as this version supports it. */
export function directoryFormatOf(required: RequiredFeatures): number {
  let format = DIRECTORY_FORMAT
  while (format > 1 && !Object.hasOwn(required, `format-${format}`)) format--
  return format
}

/** Returns the required features that this version supports. */
export function supportedFeatures(required: RequiredFeatures): RequiredFeatures {
  return Object.fromEntries(Object.entries(required).filter(([name]) => UPGRADE_FEATURES.includes(name)))
}

/** True for the name of a fact that fails closed if this version does not recognize it. */
export function isRequirement(name: string): boolean {
  return name.startsWith('requires_')
}

/**
 * Finds a required feature that this version lacks, or an unrecognized fact `requires_*`. Requirements that concern
 * access take precedence.
 */
export function findUnsupported(facts: Pick<ClusterFacts, 'requiredFeatures'>): Unsupported | undefined {
  const features = Object.entries(facts.requiredFeatures)
    .filter(([name]) => !UPGRADE_FEATURES.includes(name))
    .map(([name, version]) => ({
      name,
      version: `version ${quote(version)}`,
      concernsAccess: name.startsWith('access-')
    }))
  const requirements = Object.entries(unknownFieldsOf(facts))
    .filter(([name, value]) => isRequirement(name) && value !== false)
    .map(([name]) => ({ name, version: 'a newer version', concernsAccess: true }))
  const all = [...features, ...requirements]
  const first = all.find(({ concernsAccess }) => concernsAccess) ?? all[0]
  if (first === undefined) return undefined
  const problem = `the cluster requires the feature ${quote(first.name)} of ${first.version}`
  const invented =
    'If a compromised peer has invented the feature, run "ipfs-cluster-service access new-epoch NUMBER" on this machine'
  return {
    reason: `${problem}, but this peer runs ${VERSION}. Upgrade this peer. ${invented}`,
    concernsAccess: first.concernsAccess
  }
}

/**
 * Lists the unrecognized fields of an access record. Any such field can restrict access, unless its name starts with
 * `info_`.
 */
export function unknownRestrictionsOf(record: object | undefined): string[] {
  return Object.keys(unknownFieldsOf(record)).filter((name) => !name.startsWith('info_'))
}
