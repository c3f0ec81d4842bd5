import { ACTIONS, ClusterError, defaultPinOptions, parseIpfsPath } from '@ipfs-cluster/api'
import type { AddedOutput, AddParams, Alias } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { AddEntry } from '../../content/import/interface.ts'
import { refusalOf } from '../../access/admission/gate.ts'
import type { Gate } from '../../access/admission/gate.ts'
import { fullName, parseAliasName } from '../../operations/aliases/index.ts'
import type { AliasName, ClusterAliases, Deployment } from '../../operations/aliases/index.ts'
import { CLUSTER_OWNER } from '../../consensus/records/index.ts'
import { policyNameOf, withPolicyName } from '../../state/index.ts'
import type { Cluster } from '../interface.ts'
import type { UseCases } from '../use-cases.ts'
import { uploadRequested } from './requested-upload.ts'

/**
 * The aliases as one caller sees them.
 *
 * @param resolve - resolves paths within the limits of the caller
 */
export function aliasesView(
  { aliases, aliasTable }: UseCases,
  gate: Gate,
  resolve: Cluster['resolve']
): ClusterAliases {
  const deploy = async (alias: AliasName, cid: CID, deployment: Deployment, abort: AbortOptions): Promise<Alias> => {
    const options = await aliases.prepare(alias, deployment, abort)
    const change = { kind: 'pin', cid, options, alias: fullName(alias) } as const
    await gate.call(change, abort, () => aliases.deploy(alias, cid, deployment, abort))
    return { ...(await aliases.get(alias, abort)), requested: cid }
  }
  return {
    resolve: async (name) => aliasTable.resolve(fullName(aliasOf(gate, name))),
    list: () => aliasTable.describe(userOf(gate) === undefined ? undefined : aliasTable.names(userOf(gate))),
    get: async (name, options) => aliases.get(aliasOf(gate, name), options),
    async set(text, version, abort = {}) {
      const { target, keep, ifCid, follow: interval, name = '', metadata = {} } = version
      const { replicationFactorMin = 0, replicationFactorMax = 0 } = version
      const options = { ...defaultPinOptions(), name, metadata, replicationFactorMin, replicationFactorMax }
      const alias = aliasOf(gate, text)
      return gate.call({ kind: 'set-alias', alias: fullName(alias) }, abort, async () => {
        const path = parseIpfsPath(target).text
        const deployment = {
          options,
          keep,
          keepsVersions: keepsVersions(gate),
          ifCid,
          follow: interval === undefined ? undefined : { path, interval }
        }
        await aliases.prepare(alias, deployment, abort)
        return deploy(alias, await resolve(path, abort), deployment, abort)
      })
    },
    async rollback(name, { to, ...abort } = {}) {
      const alias = aliasOf(gate, name)
      return gate.call({ kind: 'roll-back-alias', alias: fullName(alias) }, abort, async () => {
        const { cid, ...deployment } = await aliases.planRollback(alias, to, abort)
        return deploy(alias, cid, deployment, abort)
      })
    },
    async remove(name, options) {
      const alias = aliasOf(gate, name)
      await gate.call({ kind: 'remove-alias', alias: fullName(alias) }, options, () => aliases.remove(alias, options))
    }
  }
}

/** Extends an upload with the parameter `alias`, which makes the root a version instead of a pin of its own. */
export function withAliases(useCases: UseCases, gate: Gate, upload: Cluster['add']): Cluster['add'] {
  const { aliases, requests } = useCases
  return (entries, params, abort = {}) =>
    params.alias === undefined ? upload(entries, params, abort) : deploy(params.alias, entries, params, abort)

  async function* deploy(
    { name, keep }: NonNullable<AddParams['alias']>,
    entries: AsyncIterable<AddEntry>,
    params: AddParams,
    abort: AbortOptions
  ): AsyncGenerator<AddedOutput> {
    const alias = aliasOf(gate, name)
    const change = { kind: 'set-alias', alias: fullName(alias) } as const
    await gate.admit(change, abort)
    checkAdd(params)
    const deployment = { options: params, keep, keepsVersions: keepsVersions(gate) }
    const options = await aliases.prepare(alias, deployment, abort)
    const user = alias.owner === CLUSTER_OWNER ? undefined : alias.owner
    const policy = user === undefined ? policyNameOf(options) : await requests.policyFor(user, options)
    yield* uploadRequested(useCases, entries, withPolicyName({ ...params, ...options }, policy), {
      ...abort,
      user,
      token: gate.caller.token,
      async request(root, put, roots) {
        if (roots > 1)
          throw new ClusterError(
            'ERR_BAD_REQUEST',
            `an alias needs one root, but the upload has ${roots}. Wrap them in a directory`
          )
        await gate.call(change, abort, () => aliases.deploy(alias, root, deployment, put))
      }
    })
  }
}

function keepsVersions({ caller }: Gate): boolean {
  return refusalOf(caller, ACTIONS['remove-alias']) !== undefined
}

/** The user to whose aliases a caller is confined. */
function userOf({ caller }: Gate): string | undefined {
  return caller.role === 'user' ? (caller.user ?? '') : undefined
}

function aliasOf(gate: Gate, text: string): AliasName {
  const user = userOf(gate)
  const alias = parseAliasName(text, user)
  if (user === undefined || alias.owner === user) return alias
  const error = 'the role "user" can access only its own aliases. Omit the user from the name'
  gate.audit({ operation: 'access-alias', target: text, status: 403, error })
  throw new ClusterError('ERR_FORBIDDEN', error)
}

function checkAdd({ shard, redundancy, noPin, noCopy, expireAt }: AddParams): void {
  if (shard || redundancy !== 'none')
    throw new ClusterError(
      'ERR_BAD_REQUEST',
      'an upload to an alias cannot be sharded or erasure-coded. Select a policy with erasure coding, which converts it afterwards'
    )
  if (noPin || noCopy || !expireAt.isZero)
    throw new ClusterError(
      'ERR_BAD_REQUEST',
      'an alias keeps its versions pinned until it prunes them. Omit no-pin, nocopy and the expiry'
    )
}
