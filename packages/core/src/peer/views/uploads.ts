import { cidToText, ClusterError, retentionChanges } from '@ipfs-cluster/api'
import type { AddedOutput, AddParams, AliasTarget } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { refusalOf } from '../../access/admission/gate.ts'
import type { CID } from 'multiformats/cid'
import type { Gate } from '../../access/admission/gate.ts'
import { CLUSTER_OWNER } from '../../consensus/records/index.ts'
import { firstFileCheck, onlyAgeFiles } from '../../content/encrypted.ts'
import type { AddEntry, AddOptions } from '../../content/import/interface.ts'
import { parseRun } from '../../operations/aliases/deployment.ts'
import { formatImportOptions } from '../../operations/aliases/import-options.ts'
import { fullName } from '../../operations/aliases/index.ts'
import type { AliasName, Deployment } from '../../operations/aliases/index.ts'
import type { PutRequestOptions, Reuse } from '../../operations/requests/index.ts'
import { withPolicyName } from '../../state/index.ts'
import type { Cluster } from '../interface.ts'
import type { UseCases } from '../use-cases.ts'
import { accessedAlias, callerOf } from './aliases-view.ts'
import { uploadRequested } from './requested-upload.ts'

/**
 * The uploads of one caller, on every API. They must be encrypted if the user or the alias demands it. With the
 * parameter `alias`, the root becomes a version.
 *
 * @param upload - adds content without an alias
 */
export function uploads(useCases: UseCases, gate: Gate, upload: Cluster['add']): Cluster['add'] {
  const { aliases, aliasTable, edits } = useCases

  async function* deploy(
    target: AliasTarget,
    entries: AsyncIterable<AddEntry>,
    params: AddParams,
    options: AddOptions
  ): AsyncGenerator<AddedOutput, void> {
    const { alias, deployment, placed } = await prepareUpload(useCases, gate, target, params, options)
    const reuse = params.format === 'blocks' ? await reuseFor(useCases, gate, alias, options) : undefined
    const checked = await checkEncryption(alias, entries, params)
    const base = aliasTable.history(fullName(alias)).intended?.cid
    if (target.isEdit === true && params.format === 'blocks') await edits.rebuild(base, placed, options)
    try {
      yield* uploadRequested(useCases, checked.entries, placed, {
        ...options,
        inspectBlock(block) {
          checked.inspectBlock?.(block)
          reuse?.check(block)
        },
        user: alias.owner === CLUSTER_OWNER ? undefined : alias.owner,
        token: gate.caller.token,
        base,
        credit: await aliases.creditFor(alias, deployment),
        async request(root, put, roots) {
          if (roots > 1)
            throw new ClusterError(
              'ERR_BAD_REQUEST',
              `an alias needs one root, but the upload has ${roots}. Wrap them in a directory`
            )
          // The owner may have withdrawn the access during the upload, so it is checked again.
          accessedAlias(aliasTable, gate, target.name, 'write')
          const change = { kind: target.isEdit === true ? 'edit-alias' : 'set-alias', alias: fullName(alias) } as const
          return gate.call(change, options, () => commit(alias, root, deployment, put))
        }
      })
    } catch (error) {
      throw aliases.withWayOut(alias, error)
    }
  }

  /** Adds the version. The condition of an edit is checked by the coordinator of the alias. @returns a warning */
  async function commit(
    alias: AliasName,
    root: CID,
    deployment: Deployment,
    put: PutRequestOptions
  ): Promise<string | undefined> {
    if (deployment.isEdit !== true) return aliases.deploy(alias, root, deployment, put)
    const { options, retention, ifCid, author = '' } = deployment
    const { name, replicationFactorMin, replicationFactorMax } = options
    const settings = { name, metadata: options.metadata ?? {}, replicationFactorMin, replicationFactorMax }
    const version = { ...settings, ...retention, ifCid, target: cidToText(root) }
    const edit = { alias: fullName(alias), action: 'replace', path: '', version, author } as const
    return (await edits.submit({ ...edit, allocations: [...(put.allocations ?? [])] }, { signal: put.signal })).warning
  }

  async function checkEncryption(
    alias: AliasName | undefined,
    entries: AsyncIterable<AddEntry>,
    { format }: AddParams
  ): Promise<{ entries: AsyncIterable<AddEntry> } & Pick<AddOptions, 'inspectBlock'>> {
    const refusal = await aliases.plaintextRefusal(alias, gate.caller.user)
    if (refusal === undefined) return { entries }
    return format === 'unixfs'
      ? { entries: onlyAgeFiles(entries, refusal) }
      : { entries, inspectBlock: firstFileCheck(refusal) }
  }

  return async function* (entries, params, options = {}) {
    if (params.alias !== undefined) return yield* deploy(params.alias, entries, params, options)
    const { entries: checked, inspectBlock } = await checkEncryption(undefined, entries, params)
    yield* upload(checked, params, { ...options, inspectBlock })
  }
}

/**
 * Checks an upload to an alias.
 *
 * @returns the alias, the deployment, and as `placed` the parameters with the placement of the version
 */
export async function prepareUpload(
  { aliases, aliasTable, requests }: UseCases,
  gate: Gate,
  target: AliasTarget,
  params: AddParams,
  abort: AbortOptions
): Promise<{ alias: AliasName; deployment: Deployment; placed: AddParams }> {
  const { name, ifCid, ifSeen, source, takeOver, run, isEdit, isIncomplete = false, refusesShrink } = target
  const alias = accessedAlias(aliasTable, gate, name, 'write')
  await gate.admit({ kind: 'set-alias', alias: fullName(alias) }, abort)
  checkAdd(params)
  const start = run === undefined ? await aliases.start(alias, abort) : parseRun(run)
  const retention = retentionChanges((rule) => target[rule])
  const settings = { options: params, retention, importOptions: formatImportOptions(params) }
  const conditions = { ifCid, ifSeen, takeOver, refusesShrink, keyIds: target.keyIds }
  const deployment = { ...settings, ...conditions, source, start, isEdit, isIncomplete, ...callerOf(gate, alias) }
  const options = await aliases.prepare(alias, deployment, abort)
  const placed = withPolicyName({ ...params, ...options }, await requests.policyFor(alias.owner, options))
  return { alias, deployment, placed }
}

/**
 * Returns the blocks that an upload to an alias may omit. Returns undefined if the caller can read content, and so may
 * omit any.
 */
export async function reuseFor(
  { aliasTable, reusableBlocks }: UseCases,
  { caller }: Gate,
  alias: AliasName,
  options: Pick<AddOptions, 'signal' | 'memory'>
): Promise<Reuse | undefined> {
  if (refusalOf(caller, 'content:read') === undefined) return undefined
  return reusableBlocks.open(caller.user ?? '', aliasTable.history(fullName(alias)).intended?.cid, options)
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
