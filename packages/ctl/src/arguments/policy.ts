import { POLICY_KEY, POLICY_NAME } from '@ipfs-cluster/api'
import { arg, ExitError, string } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { requireExtended } from '../connection/extended.ts'
import { replicationFlags } from './flags.ts'

/** Flags whose values a policy determines. */
const PLACEMENT_FLAGS = [...Object.keys(replicationFlags), 'allocations', 'redundancy', 'data-shards', 'parity-shards']

export const policyArg = arg({ required: true, description: 'name of the policy' })

export const policyFlag = string({
  summary: 'placement policy that determines the replicas and peers (see "policy ls")'
})

/** @throws ExitError if the name is missing or invalid */
export function readPolicyName(name = ''): string {
  if (POLICY_NAME.test(name)) return name
  if (name === '') throw new ExitError('error : specify the name of the policy')
  throw new ExitError(
    `error : invalid policy name ${JSON.stringify(name)}. Use up to 63 lowercase letters, digits and characters of "._-", and start with a letter or a digit.`
  )
}

/**
 * Adds the value of `--policy` to the metadata of a request. Verifies the policy first, because a Go peer or a cluster
 * without policies would store the name and ignore it.
 *
 * @throws ExitError for a conflicting flag or a Go peer; ApiError for a policy that the caller cannot select
 */
export async function withPolicy<T extends { readonly metadata?: Readonly<Record<string, string | null>> | null }>(
  client: ClusterClient,
  request: T,
  flags: { readonly policy: string },
  given: ReadonlySet<string>
): Promise<T> {
  if (!given.has('policy')) return request
  const name = readPolicyName(flags.policy)
  const conflict = PLACEMENT_FLAGS.find((flag) => given.has(flag))
  if (conflict !== undefined)
    throw new ExitError(
      `error : --policy cannot be combined with --${conflict}, because the policy determines the placement`
    )
  if (request.metadata?.[POLICY_KEY] !== undefined)
    throw new ExitError(`error : --policy cannot be combined with the metadata key "${POLICY_KEY}"`)
  await requireExtended(client, 'apply a placement policy')
  await client.policies.get(name)
  return { ...request, metadata: { ...request.metadata, [POLICY_KEY]: name } }
}
