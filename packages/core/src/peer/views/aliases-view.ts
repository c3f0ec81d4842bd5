import { ACTIONS, ClusterError, defaultPinOptions, parseIpfsPath } from '@ipfs-cluster/api'
import type { AddedOutput, AddParams, Alias, AliasAccess } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { AddEntry } from '../../content/import/interface.ts'
import { refusalOf } from '../../access/admission/gate.ts'
import type { Gate } from '../../access/admission/gate.ts'
import { fullName, parseAliasName } from '../../operations/aliases/index.ts'
import type { AliasName, AliasTable, ClusterAliases, Deployment } from '../../operations/aliases/index.ts'
import { CLUSTER_OWNER } from '../../consensus/records/index.ts'
import { withPolicyName } from '../../state/index.ts'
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
  const aliasOf = (text: string, need: Need): AliasName => accessedAlias(aliasTable, gate, text, need)
  const share = (
    text: string,
    member: string,
    access: AliasAccess | undefined,
    abort: AbortOptions
  ): Promise<Alias> => {
    const alias = aliasOf(text, 'own')
    const kind = access === undefined ? 'unshare-alias' : 'share-alias'
    return gate.call({ kind, alias: fullName(alias), member }, abort, async () => {
      await aliases.share(alias, member, access, abort)
      return aliases.get(alias, abort)
    })
  }
  return {
    async resolve(text) {
      const [, name = text, version] = /^(.+)@([^@:]+)$/.exec(text) ?? []
      const alias = fullName(aliasOf(name, 'read'))
      const current = await aliasTable.resolve(alias)
      return version === undefined ? current : aliasTable.history(alias).find(version)?.cid
    },
    list() {
      const user = userOf(gate)
      return aliasTable.describe(
        user === undefined ? undefined : [...aliasTable.names(user), ...aliasTable.shares.aliasesOf(user)]
      )
    },
    get: async (name, options) => aliases.get(aliasOf(name, 'read'), options),
    share: async (name, user, { write = false, ...abort } = {}) => share(name, user, { write }, abort),
    unshare: async (name, user, abort = {}) => share(name, user, undefined, abort),
    async set(text, version, abort = {}) {
      const { target, keep, ifCid, follow: interval, name = '', metadata = {} } = version
      const { replicationFactorMin = 0, replicationFactorMax = 0 } = version
      const options = { ...defaultPinOptions(), name, metadata, replicationFactorMin, replicationFactorMax }
      const alias = aliasOf(text, interval === undefined ? 'write' : 'own')
      return gate.call({ kind: 'set-alias', alias: fullName(alias) }, abort, async () => {
        const path = parseIpfsPath(target).text
        const deployment = {
          options,
          keep,
          keepsVersions: keepsVersions(gate, alias),
          ifCid,
          follow: interval === undefined ? undefined : { path, interval }
        }
        await aliases.prepare(alias, deployment, abort)
        return deploy(alias, await resolve(path, abort), deployment, abort)
      })
    },
    async rollback(name, { to, ...abort } = {}) {
      const alias = aliasOf(name, 'write')
      return gate.call({ kind: 'roll-back-alias', alias: fullName(alias) }, abort, async () => {
        const { cid, ...deployment } = await aliases.planRollback(alias, to, abort)
        return deploy(alias, cid, deployment, abort)
      })
    },
    async remove(name, options) {
      const alias = aliasOf(name, 'own')
      await gate.call({ kind: 'remove-alias', alias: fullName(alias) }, options, () => aliases.remove(alias, options))
    }
  }
}

/** Extends an upload with the parameter `alias`, which makes the root a version instead of a pin of its own. */
export function withAliases(useCases: UseCases, gate: Gate, upload: Cluster['add']): Cluster['add'] {
  const { aliases, aliasTable } = useCases
  return (entries, params, abort = {}) =>
    params.alias === undefined ? upload(entries, params, abort) : deploy(params.alias, entries, params, abort)

  async function* deploy(
    target: NonNullable<AddParams['alias']>,
    entries: AsyncIterable<AddEntry>,
    params: AddParams,
    abort: AbortOptions
  ): AsyncGenerator<AddedOutput> {
    const { alias, deployment, placed } = await prepareUpload(useCases, gate, target, params, abort)
    yield* uploadRequested(useCases, entries, placed, {
      ...abort,
      user: alias.owner === CLUSTER_OWNER ? undefined : alias.owner,
      token: gate.caller.token,
      async request(root, put, roots) {
        if (roots > 1)
          throw new ClusterError(
            'ERR_BAD_REQUEST',
            `an alias needs one root, but the upload has ${roots}. Wrap them in a directory`
          )
        // The owner may have withdrawn the access during the upload.
        accessedAlias(aliasTable, gate, target.name, 'write')
        const change = { kind: 'set-alias', alias: fullName(alias) } as const
        await gate.call(change, abort, () => aliases.deploy(alias, root, deployment, put))
      }
    })
  }
}

/** Checks an upload to an alias. @returns its parameters with the placement of the version as `placed` */
export async function prepareUpload(
  { aliases, aliasTable, requests }: UseCases,
  gate: Gate,
  { name, keep, ifCid }: NonNullable<AddParams['alias']>,
  params: AddParams,
  abort: AbortOptions
): Promise<{ alias: AliasName; deployment: Deployment; placed: AddParams }> {
  const alias = accessedAlias(aliasTable, gate, name, 'write')
  await gate.admit({ kind: 'set-alias', alias: fullName(alias) }, abort)
  checkAdd(params)
  const deployment = { options: params, keep, ifCid, keepsVersions: keepsVersions(gate, alias) }
  const options = await aliases.prepare(alias, deployment, abort)
  const placed = withPolicyName({ ...params, ...options }, await requests.policyFor(alias.owner, options))
  return { alias, deployment, placed }
}

/** Only those who can remove an alias can remove its versions. */
function keepsVersions(gate: Gate, { owner }: AliasName): boolean {
  return refusalOf(gate.caller, ACTIONS['remove-alias']) !== undefined || (userOf(gate) ?? owner) !== owner
}

/** The user to whose aliases a caller is confined. */
function userOf({ caller }: Gate): string | undefined {
  return caller.role === 'user' ? (caller.user ?? '') : undefined
}

/** The access that an operation needs. An alias that follows a name would outlast that of a writer. */
type Need = 'read' | 'write' | 'own'

/** @throws ClusterError `ERR_FORBIDDEN` */
function accessedAlias({ shares }: AliasTable, gate: Gate, text: string, need: Need): AliasName {
  const user = userOf(gate)
  const alias = parseAliasName(text, user)
  if (user === undefined || alias.owner === user) return alias
  const access = shares.accessOf(fullName(alias), user)
  if (access !== undefined && (need === 'read' || (need === 'write' && access.write))) return alias
  const error =
    access === undefined
      ? 'the role "user" can access only its own aliases, and those that are shared with it. Ask the owner to share it'
      : `${need === 'own' ? 'only the owner of the alias can do that' : 'the alias is shared with you only for reading'}. Ask ${alias.owner}`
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
