import { ALIAS_NAME, ClusterError, quote } from '@ipfs-cluster/api'
import { CLUSTER_OWNER, USER_NAME } from '../../consensus/records/index.ts'

/** Identifies an alias. */
export interface AliasName {
  /** A user name, or {@link CLUSTER_OWNER}. */
  readonly owner: string
  readonly name: string
}

/**
 * Parses `NAME` or `USER:NAME`.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` if the name of the alias or of the user is invalid
 */
export function parseAliasName(text: string, defaultOwner: string = CLUSTER_OWNER): AliasName {
  const colon = text.indexOf(':')
  const user = colon < 0 ? undefined : text.slice(0, colon)
  const name = text.slice(colon + 1)
  if (ALIAS_NAME.test(name) && (user === undefined || USER_NAME.test(user)))
    return { owner: user ?? defaultOwner, name }
  throw new ClusterError(
    'ERR_BAD_REQUEST',
    `invalid alias name ${quote(text.slice(0, 200))}. Use up to 63 lowercase letters, digits, hyphens, underscores and single dots, and start with a letter or a digit`
  )
}

/** The inverse of {@link parseAliasName}. */
export function fullName({ owner, name }: AliasName): string {
  return owner === CLUSTER_OWNER ? name : `${owner}:${name}`
}
