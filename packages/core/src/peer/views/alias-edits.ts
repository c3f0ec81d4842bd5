import { cidToText, ClusterError, NewAliasVersion, parseIpfsPath, splitEditPath } from '@ipfs-cluster/api'
import type { AddParams, Alias, AliasEdit } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { Gate } from '../../access/admission/gate.ts'
import { CLUSTER_OWNER } from '../../consensus/records/index.ts'
import type { AddEntry } from '../../content/import/interface.ts'
import type { ForwardedEdit } from '../../members/rpc/edit-messages.ts'
import { blocksOf, carOf, namesOfEdit } from '../../operations/aliases/edits.ts'
import type { EditResult } from '../../operations/aliases/edits.ts'
import { fullName } from '../../operations/aliases/index.ts'
import type { AliasName, ClusterAliases, PutPathOptions } from '../../operations/aliases/index.ts'
import type { Cluster } from '../interface.ts'
import type { UseCases } from '../use-cases.ts'
import { uploadRequested } from './requested-upload.ts'

/** The maximum characters of the description of an edit, which becomes the name of its version. */
const MAX_DESCRIPTION = 200

export interface EditAccess {
  readonly gate: Gate
  /** Resolves paths within the limits of the caller. */
  readonly resolve: Cluster['resolve']
  /** @throws ClusterError `ERR_FORBIDDEN` unless the caller can add versions to the alias */
  readonly writable: (name: string) => AliasName
}

/** The edits of one caller. New content counts toward the quota while it arrives, like an upload. */
export function aliasEdits(useCases: UseCases, access: EditAccess): Pick<ClusterAliases, 'put' | 'edit'> {
  const { aliases, edits, holders, denials } = useCases
  const { gate, writable } = access

  function run(
    name: string,
    { action, path, ifCid }: Pick<ForwardedEdit, 'action' | 'path'> & Pick<AliasEdit, 'ifCid'>,
    { signal }: PutPathOptions,
    submit: (edit: ForwardedEdit, params: AddParams) => Promise<EditResult>
  ): Promise<Alias> {
    const alias = writable(name)
    return gate.call({ kind: 'edit-alias', alias: fullName(alias) }, { signal }, async () => {
      const description = `${action} ${namesOfEdit({ action, path }).join('/') || '/'}`
        .slice(0, MAX_DESCRIPTION)
        .toWellFormed()
      const version = { ...NewAliasVersion.zero(), ifCid, name: description }
      const edit = { alias: fullName(alias), action, path, version, allocations: [], author: gate.caller.user ?? '' }
      const { params } = await edits.plan(edit, { signal })
      const { cid, warning } = await submit(edit, params)
      return { ...(await aliases.get(alias, { signal })), requested: cid, warning }
    })
  }

  /** Stores content, and puts it at the path of an edit. */
  async function upload(
    edit: ForwardedEdit,
    entries: AsyncIterable<AddEntry>,
    params: AddParams,
    { signal, memory }: PutPathOptions
  ): Promise<EditResult> {
    const alias = writable(edit.alias)
    let result: EditResult | undefined
    const outputs = uploadRequested(useCases, entries, params, {
      signal,
      memory,
      user: alias.owner === CLUSTER_OWNER ? undefined : alias.owner,
      token: gate.caller.token,
      async request(root, { allocations = [] }, roots) {
        if (roots > 1)
          throw new ClusterError('ERR_BAD_REQUEST', `the upload has ${roots} roots. Send one file or one directory`)
        // The owner may have withdrawn the access during the upload, so it is checked again.
        writable(edit.alias)
        result = await edits.submit({ ...withTarget(edit, cidToText(root)), allocations: [...allocations] }, { signal })
        return undefined
      }
    })
    try {
      for await (const _ of outputs);
    } catch (error) {
      throw aliases.withWayOut(alias, error)
    }
    if (result === undefined) throw new ClusterError('ERR_BAD_REQUEST', 'there is nothing to add')
    return result
  }

  /**
   * Links a CID into an alias. Copies its content first, unless the holders of the alias store it already, so that an
   * unavailable CID creates no version.
   */
  async function link(edit: ForwardedEdit, cid: CID, params: AddParams, options: PutPathOptions): Promise<EditResult> {
    const { signal, memory } = options
    await gate.admit({ kind: 'pin', cid, options: params, alias: edit.alias }, { signal })
    await denials.check(cid)
    const peers = params.holders?.length ? params.holders : useCases.peers.livePeers()
    const { missing } = await holders.query([cid], peers, { recursive: true, signal })
    if (missing.length === 0) return edits.submit(withTarget(edit, cidToText(cid)), { signal })
    const blocks = blocksOf(edits.reader(cid, [], { signal }), cid, { signal, memory })
    return upload(edit, carOf(cid, blocks), { ...params, format: 'blocks' }, options)
  }

  return {
    put: async (name, path, entries, options = {}) =>
      run(
        name,
        { action: options.merge === true ? 'merge' : 'put', path, ifCid: options.ifCid },
        options,
        async (edit, params) => {
          await gate.admit({ kind: 'add', params }, options)
          return upload(edit, entries, params, options)
        }
      ),
    async edit(name, { action, path, source, ifCid }, options = {}) {
      const { signal } = options
      if ((source === undefined) !== (action === 'remove'))
        throw new ClusterError('ERR_BAD_REQUEST', `${source === undefined ? 'set' : 'omit'} source to ${action} a path`)
      if (action === 'link')
        return run(name, { action: 'put', path, ifCid }, options, async (edit, params) =>
          link(edit, await access.resolve(parseIpfsPath(source ?? '').text, { signal }), params, options)
        )
      if (source !== undefined) splitEditPath(source)
      return run(name, { action, path, ifCid }, options, (edit) =>
        edits.submit(withTarget(edit, source ?? ''), { signal })
      )
    }
  }
}

function withTarget(edit: ForwardedEdit, target: string): ForwardedEdit {
  return { ...edit, version: { ...edit.version, target } }
}
