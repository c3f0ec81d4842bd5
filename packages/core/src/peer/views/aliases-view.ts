import { ACTIONS, ClusterError, defaultPinOptions, parseIpfsPath, retentionChanges } from '@ipfs-cluster/api'
import type { Alias, AliasAccess } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { refusalOf } from '../../access/admission/gate.ts'
import type { Gate } from '../../access/admission/gate.ts'
import type { Change } from '../../access/admission/index.ts'
import { formatRun } from '../../operations/aliases/deployment.ts'
import { fullName, parseAliasName } from '../../operations/aliases/index.ts'
import type {
  AliasChangeOptions,
  AliasName,
  AliasTable,
  ClusterAliases,
  Deployment
} from '../../operations/aliases/index.ts'
import { isLive } from '../../operations/aliases/version.ts'
import type { Cluster } from '../interface.ts'
import type { UseCases } from '../use-cases.ts'
import { aliasEdits } from './alias-edits.ts'

/**
 * The aliases as one caller sees them.
 *
 * @param resolve - resolves paths within the limits of the caller
 */
export function aliasesView(useCases: UseCases, gate: Gate, resolve: Cluster['resolve']): ClusterAliases {
  const { aliases, aliasTable, publishing, denials } = useCases
  const withDenials = async (alias: Alias): Promise<Alias> => {
    const denied = await Promise.all(alias.versions.map(({ cid }) => denials.denies(cid)))
    return { ...alias, versions: alias.versions.map((each, i) => (denied[i] ? { ...each, isDenied: true } : each)) }
  }
  /** Admits a change, and runs it. A dry run is not audited, because it changes nothing. */
  const call = async <T>(
    change: Change,
    { dryRun, signal }: AliasChangeOptions,
    action: () => Promise<T>
  ): Promise<T> => {
    if (dryRun !== true) return gate.call(change, { signal }, action)
    await gate.admit(change, { signal })
    return action()
  }
  const deploy = async (
    alias: AliasName,
    cid: CID,
    deployment: Deployment,
    { dryRun, ...abort }: AliasChangeOptions
  ): Promise<Alias> => {
    const options = await aliases.prepare(alias, deployment, abort)
    return call({ kind: 'pin', cid, options, alias: fullName(alias) }, { dryRun, ...abort }, async () => {
      if (dryRun === true) return aliases.preview(alias, cid, deployment, abort)
      const warning = await aliases.deploy(alias, cid, deployment, abort).catch((error: unknown) => {
        throw aliases.withWayOut(alias, error)
      })
      return { ...(await aliases.get(alias, abort)), requested: cid, warning }
    })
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
    ...aliasEdits(useCases, { gate, resolve, writable: (name) => aliasOf(name, 'write') }),
    async resolve(text) {
      const [, name = text, version] = /^(.+)@([^@:]+)$/.exec(text) ?? []
      const alias = fullName(aliasOf(name, 'read'))
      const current = await aliasTable.resolve(alias)
      return version === undefined ? current : aliasTable.history(alias).named(version).find(isLive)?.cid
    },
    async list(cid) {
      const user = userOf(gate)
      const names = user === undefined ? undefined : [...aliasTable.names(user), ...aliasTable.shares.aliasesOf(user)]
      return Promise.all((await aliasTable.describe(names, cid)).map(withDenials))
    },
    get: async (name, options) => withDenials(await aliases.get(aliasOf(name, 'read'), options)),
    share: async (name, user, { write = false, ...abort } = {}) => share(name, user, { write }, abort),
    unshare: async (name, user, abort = {}) => share(name, user, undefined, abort),
    async publish(name, { key, ...abort } = {}) {
      const alias = aliasOf(name, 'own')
      await gate.call({ kind: 'publish-alias', alias: fullName(alias) }, abort, () =>
        publishing.publish(alias, key, abort)
      )
      return aliases.get(alias, abort)
    },
    async unpublish(name, abort = {}) {
      const alias = aliasOf(name, 'own')
      const handover = await gate.call({ kind: 'unpublish-alias', alias: fullName(alias) }, abort, () =>
        publishing.cancel(alias, abort)
      )
      return { ...(await aliases.get(alias, abort)), handover }
    },
    async exportKey(name, abort = {}) {
      const alias = aliasOf(name, 'own')
      return gate.call({ kind: 'export-ipns-key', alias: fullName(alias) }, abort, () =>
        publishing.exportKey(alias, abort)
      )
    },
    ipnsRecord: (name) => publishing.record(name),
    async startRun(name, abort = {}) {
      gate.authorize(ACTIONS['set-alias'], 'start-run')
      return { run: formatRun(await aliases.start(aliasOf(name, 'write'), abort)) }
    },
    async change(name, settings, options = {}) {
      const alias = aliasOf(name, 'own')
      return call({ kind: 'change-alias', alias: fullName(alias) }, options, () =>
        aliases.change(alias, settings, options)
      )
    },
    async set(text, version, { dryRun, ...abort } = {}) {
      const { target, ifCid, follow: interval, name = '', metadata = {} } = version
      const { replicationFactorMin = 0, replicationFactorMax = 0 } = version
      const options = { ...defaultPinOptions(), name, metadata, replicationFactorMin, replicationFactorMax }
      const alias = aliasOf(text, interval === undefined ? 'write' : 'own')
      return call({ kind: 'set-alias', alias: fullName(alias) }, { dryRun, ...abort }, async () => {
        const path = parseIpfsPath(target).text
        const deployment = {
          options,
          retention: retentionChanges((rule) => version[rule]),
          ...callerOf(gate, alias),
          start: await aliases.start(alias, abort),
          ifCid,
          follow: interval === undefined ? undefined : { path, interval }
        }
        await aliases.prepare(alias, deployment, abort)
        return deploy(alias, await resolve(path, abort), deployment, { dryRun, ...abort })
      })
    },
    async rollback(name, { to, ...abort } = {}) {
      const alias = aliasOf(name, 'write')
      return gate.call({ kind: 'roll-back-alias', alias: fullName(alias) }, abort, async () => {
        const { cid, ...deployment } = await aliases.planRollback(alias, to, abort)
        return deploy(alias, cid, { ...deployment, ...callerOf(gate, alias) }, abort)
      })
    },
    async remove(name, options) {
      const alias = aliasOf(name, 'own')
      await gate.call({ kind: 'remove-alias', alias: fullName(alias) }, options, () => aliases.remove(alias, options))
    },
    async removeVersion(name, version, options) {
      const alias = aliasOf(name, 'own')
      const change = { kind: 'remove-version', alias: `${fullName(alias)}@${version}` } as const
      await gate.call(change, options, () => aliases.removeVersion(alias, version, options))
    }
  }
}

/**
 * The settings of a deployment that follow from its caller. Only callers who can remove versions can lower the
 * retention.
 */
export function callerOf(gate: Gate, { owner }: AliasName): Pick<Deployment, 'author' | 'keepsVersions'> {
  const canRemove = refusalOf(gate.caller, ACTIONS['remove-version']) === undefined && (userOf(gate) ?? owner) === owner
  return { author: gate.caller.user, keepsVersions: !canRemove }
}

/** The user to whose aliases a caller is confined. */
function userOf({ caller }: Gate): string | undefined {
  return caller.role === 'user' ? (caller.user ?? '') : undefined
}

/**
 * The access that an operation needs. Following a name needs `own`, because it would outlast the access of a writer.
 */
type Need = 'read' | 'write' | 'own'

/** @throws ClusterError `ERR_FORBIDDEN` if the caller is a user who lacks the needed access to the alias */
export function accessedAlias({ shares }: AliasTable, gate: Gate, text: string, need: Need): AliasName {
  const user = userOf(gate)
  const alias = parseAliasName(text, user)
  if (user === undefined || alias.owner === user) return alias
  const access = shares.accessOf(fullName(alias), user)
  if (access !== undefined && (need === 'read' || (need === 'write' && access.write))) return alias
  let error: string
  if (access === undefined)
    error =
      'the role "user" can access only its own aliases, and those that are shared with it. Ask the owner to share it'
  else if (need === 'own') error = `only the owner of the alias can do that. Ask ${alias.owner}`
  else error = `the alias is shared with you only for reading. Ask ${alias.owner}`
  gate.audit({ operation: 'access-alias', target: text, status: 403, error })
  throw new ClusterError('ERR_FORBIDDEN', error)
}
