/**
 * Edits one path of an alias (docs/dev/decisions/0070-aliases.md#edits).
 *
 * 1. The peer that receives an edit admits it, and stores its new content beside the newest version.
 * 2. It forwards the edit to the *coordinator* of the alias, which applies the edits of all peers one at a time.
 * 3. The coordinator syncs with the other peers, rewrites the directories along the path, and adds a version on the
 *    condition that the newest one is still the same.
 *
 * Peers can disagree about the coordinator, as during a partition. `forks.ts` then finds the changes that the newest
 * version lacks.
 */
import {
  cidToText,
  ClusterError,
  defaultPinOptions,
  parseCid,
  retentionChanges,
  splitEditPath
} from '@ipfs-cluster/api'
import type { AddParams, PeerId } from '@ipfs-cluster/api'
import { encodeCarHeader, encodeSectionHeader, importProfile } from '@ipfs-cluster/dag'
import type { AddEntry, Block } from '@ipfs-cluster/dag'
import { editTree } from '@ipfs-cluster/dag/edit'
import type { TreeEdit } from '@ipfs-cluster/dag/edit'
import { readDepthFirst } from '@ipfs-cluster/dag/read'
import type { BlockReader, ReadOptions } from '@ipfs-cluster/dag/read'
import { KeyedQueue, messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { CLUSTER_OWNER, SIZES } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import type { ClusterContent } from '../../content/content.ts'
import type { PeerDirectory } from '../../members/directory.ts'
import type { Coordination } from '../../members/coordination.ts'
import type { RemovalGate } from '../../members/removal-gate.ts'
import type { EditReply, ForwardedEdit } from '../../members/rpc/edit-messages.ts'
import { pinKey } from '../../state/codec/index.ts'
import { withPolicyName } from '../../state/index.ts'
import type { PinState } from '../../state/index.ts'
import type { ClusterAdder } from '../add/cluster-adder.ts'
import type { BlockHolders } from '../add/holders.ts'
import type { PinRequests, Reservations } from '../requests/index.ts'
import type { AliasTable } from './alias-table.ts'
import type { Aliases } from './aliases.ts'
import type { Deployment } from './deployment.ts'
import { importParamsOf } from './import-options.ts'
import { fullName, parseAliasName } from './names.ts'
import type { AliasName } from './names.ts'
import type { Version } from './version.ts'

/** The maximum number of attempts for one edit. Only uploads and rollbacks can conflict with an attempt. */
const MAX_ATTEMPTS = 10

export interface AliasEditsComponents {
  peers: Pick<PeerDirectory, 'peerId' | 'member' | 'livePeers' | 'nameOf' | 'isExposed' | 'isRefusedBy'>
  coordination: Pick<Coordination, 'ranking'>
  removalGate: Pick<RemovalGate, 'sync'>
  content: Pick<ClusterContent, 'open'>
  state: Pick<PinState, 'get'>
  holders: Pick<BlockHolders, 'read'>
  adder: Pick<ClusterAdder, 'add'>
  requests: Pick<PinRequests, 'policyFor'>
  reservations: Pick<Reservations, 'reserve'>
  records: Pick<Records, 'get'>
  table: AliasTable
  aliases: Pick<Aliases, 'prepare' | 'deploy' | 'plainBase' | 'withWayOut'>
}

/** The root of the version that contains an edit, and a warning if the result differs from the request. */
export interface EditResult {
  readonly cid: CID
  readonly warning: string | undefined
}

/** The starting point for an edit of a plain alias. */
export interface EditPlan {
  /** The version to edit; undefined if the alias has no content. */
  readonly base: Version | undefined
  readonly deployment: Deployment
  /** The parameters that import and place new blocks like the blocks of the base. Their `holders` store the base. */
  readonly params: AddParams
}

/** Admits edits, forwards them to the coordinator of their alias, and applies them there. */
export class AliasEdits {
  readonly #components: AliasEditsComponents
  /** Serializes edits by the full name of the alias. */
  readonly #edits = new KeyedQueue<string>()

  constructor(components: AliasEditsComponents) {
    this.#components = components
  }

  /** Checks an edit of a plain alias. @throws ClusterError `ERR_PLAINTEXT`, and the errors of `Aliases.prepare` */
  async plan(edit: Pick<ForwardedEdit, 'alias' | 'version' | 'author'>, abort: AbortOptions): Promise<EditPlan> {
    const { aliases, requests, state } = this.#components
    const alias = parseAliasName(edit.alias)
    const base = await aliases.plainBase(alias, edit.author || undefined, abort)
    const requested = deploymentOf(edit)
    const deployment = { ...requested, ifCid: requested.ifCid ?? base?.cid }
    // Only the condition of the caller counts here. A conflict with the base shows when the coordinator deploys, and is
    // retried.
    const options = await aliases.prepare(alias, { ...requested, isEdit: false }, abort)
    const basePin = base && (await state.get(base.cid, abort))
    const holders = basePin?.allocations ?? []
    const params = { ...importParamsOf(base), ...options, holders }
    return { base, deployment, params: withPolicyName(params, await requests.policyFor(alias.owner, options)) }
  }

  /**
   * Submits an edit to the coordinator of the alias. When the call resolves, this peer stores the new version too, if
   * it can reach the coordinator.
   *
   * @throws ClusterError the errors of `editTree` and `Aliases.deploy`; `ERR_RPC_REMOTE` if the outcome is unknown
   */
  async submit(edit: ForwardedEdit, abort: AbortOptions): Promise<EditResult> {
    const { peers, coordination, removalGate } = this.#components
    for (const coordinator of coordination.ranking(Buffer.from(edit.alias))) {
      if (coordinator === peers.peerId) break
      // The coordinator has to read the new blocks, and to store the edited directories on their holders.
      if (peers.isExposed(coordinator) || peers.isRefusedBy(coordinator)) continue
      const reply = await this.#forward(coordinator, edit, abort)
      if (reply === undefined) continue
      // The sync also follows a conflict, so that the client reads the version that has won.
      await removalGate.sync(abort)
      if (reply.cid === undefined) throw new ClusterError(reply.code ?? 'ERR_RPC_REMOTE', reply.message)
      return { cid: reply.cid, warning: reply.message || undefined }
    }
    return this.#applySerially(edit, abort)
  }

  /** Applies the edit of another peer. */
  async answer(edit: ForwardedEdit, abort: AbortOptions): Promise<EditReply> {
    try {
      const { cid, warning = '' } = await this.#applySerially(edit, abort)
      return { cid, message: warning }
    } catch (error) {
      return { code: error instanceof ClusterError ? error.code : undefined, message: messageOf(error) }
    }
  }

  /** Returns a reader that gets blocks from `holders`, and falls back to reading them like a download of `root`. */
  reader(root: CID | undefined, holders: readonly PeerId[], { signal }: AbortOptions): BlockReader {
    const { content, peers } = this.#components
    const source = root && content.open(root, { signal })
    const asked = holders.length > 0 ? holders : peers.livePeers()
    return {
      get: async (cid) =>
        (await this.#components.holders.read(cid, asked, { signal })) ??
        (source ?? content.open(cid, { signal })).getBlock(cid, { signal })
    }
  }

  /** Rebuilds an erasure-coded version on the holders of an upload, so that a client can edit it like any other. */
  async rebuild(root: CID | undefined, params: AddParams, { signal }: AbortOptions): Promise<void> {
    const { adder, state } = this.#components
    const pin = root && (await state.get(root, { signal }))
    if (pin === undefined || pin.type === 'pin') return
    const blocks = blocksOf(this.reader(pin.cid, [], { signal }), pin.cid, { signal })
    await Array.fromAsync(adder.add(carOf(pin.cid, blocks), { ...params, noPin: true }, { signal }))
  }

  /** @returns undefined if the edit was not sent */
  async #forward(coordinator: PeerId, edit: ForwardedEdit, abort: AbortOptions): Promise<EditReply | undefined> {
    const { peers } = this.#components
    try {
      return await peers.member(coordinator).editAlias?.(edit, abort)
    } catch (cause) {
      abort.signal?.throwIfAborted()
      throw new ClusterError(
        'ERR_RPC_REMOTE',
        `the outcome of the edit is unknown, because ${peers.nameOf(coordinator)} has not responded: ${messageOf(cause)}. ` +
          `Check it with "ipfs-cluster-ctl alias show ${edit.alias}"`,
        { cause }
      )
    }
  }

  #applySerially(edit: ForwardedEdit, abort: AbortOptions): Promise<EditResult> {
    const { aliases, removalGate, table } = this.#components
    const alias = parseAliasName(edit.alias)
    return this.#edits.run(fullName(alias), async () => {
      for (let attempt = 1; ; attempt++) {
        abort.signal?.throwIfAborted()
        // The records are synced first, because another peer may have acknowledged an upload, or an edit as the
        // previous coordinator.
        await removalGate.sync(abort)
        const before = table.history(edit.alias).intended?.id
        try {
          if (edit.action === 'replace') return await this.#replace(alias, edit, abort)
          return await this.#apply(alias, edit, abort)
        } catch (error) {
          const isConflict = error instanceof ClusterError && error.code === 'ERR_ALIAS_CONFLICT'
          const wasOvertaken = isConflict && table.history(edit.alias).intended?.id !== before
          if (!wasOvertaken || attempt === MAX_ATTEMPTS) throw aliases.withWayOut(alias, error)
        }
      }
    })
  }

  async #replace(alias: AliasName, edit: ForwardedEdit, abort: AbortOptions): Promise<EditResult> {
    const cid = parseCid(edit.version.target)
    const put = { ...abort, allocations: edit.allocations }
    return { cid, warning: await this.#components.aliases.deploy(alias, cid, deploymentOf(edit), put) }
  }

  async #apply(alias: AliasName, edit: ForwardedEdit, abort: AbortOptions): Promise<EditResult> {
    const { aliases, adder, reservations, records } = this.#components
    const { base, deployment, params } = await this.plan(edit, abort)
    const holders = [...new Set([...edit.allocations, ...(params.holders ?? [])])]
    const stored = this.reader(base?.cid, holders, abort)
    const { root, blocks } = await editTree(stored, base?.cid, treeEditOf(edit), {
      ...abort,
      profile: importProfile(params)
    })
    if (root.equals(base?.cid)) return { cid: root, warning: undefined }
    await using reservation = alias.owner === CLUSTER_OWNER ? undefined : await reservations.reserve(alias.owner)
    const builtBytes = blocks.reduce((sum, { data }) => sum + data.length, 0)
    reservation?.grow(builtBytes)
    let bytes: number | undefined
    let warning: string | undefined
    /** @param covered - bytes that the reservation or the base already counts toward the quota */
    async function upload(entry: AsyncIterable<AddEntry>, covered: number): Promise<void> {
      let received = 0
      const options: Parameters<ClusterAdder['add']>[2] = {
        ...abort,
        base: base?.cid,
        onBlock(size) {
          received += size
          if (received > covered) reservation?.grow(Math.min(size, received - covered))
        },
        onSize: (_, size) => (bytes = size),
        async pinRoots(_, allocations) {
          // From here on, the version counts toward the quota, so the reservation is released.
          reservation?.release()
          warning = await aliases.deploy(alias, root, deployment, { ...abort, allocations, bytes })
          await reservation?.keep([root])
        }
      }
      await Array.fromAsync(adder.add(entry, { ...params, holders, format: 'blocks' }, options))
    }
    await upload(carOf(root, blocks), builtBytes).catch(async (error: unknown) => {
      if (!(error instanceof ClusterError) || error.code !== 'ERR_BLOCKS_MISSING') throw error
      // No single peer stores both the base and the new content, as with erasure coding, so the whole DAG is uploaded.
      const built = new Map(blocks.map(({ cid, data }) => [cidToText(cid), data]))
      const all: BlockReader = { get: async (cid) => built.get(cidToText(cid)) ?? stored.get(cid) }
      const baseSize = base && (await records.get(SIZES, pinKey(base.cid)))
      return upload(carOf(root, blocksOf(all, root, abort)), builtBytes + (baseSize?.bytes ?? 0))
    })
    return { cid: root, warning }
  }
}

/** Encodes blocks as an upload with `format=blocks`. @param blocks - must end with the root */
export async function* carOf(root: CID, blocks: Iterable<Block> | AsyncIterable<Block>): AsyncGenerator<AddEntry> {
  async function* content(): AsyncGenerator<Uint8Array | Uint8Array[]> {
    yield encodeCarHeader([root])
    for await (const { cid, data } of blocks) yield [encodeSectionHeader(cid.bytes, data.length), data]
  }
  yield { path: '', kind: 'file', content: content() }
}

/** Yields all blocks of a DAG, the root last. */
export async function* blocksOf(blocks: BlockReader, root: CID, options: ReadOptions): AsyncGenerator<Block> {
  const roots: Block[] = []
  for await (const { cid, bytes: data } of readDepthFirst(blocks, root, options)) {
    if (roots.length === 0) roots.push({ cid, data })
    else yield { cid, data }
  }
  yield* roots
}

function deploymentOf({ version, author }: Pick<ForwardedEdit, 'version' | 'author'>): Deployment {
  const { ifCid, name = '', metadata = {}, replicationFactorMin = 0, replicationFactorMax = 0 } = version
  return {
    options: { ...defaultPinOptions(), name, metadata, replicationFactorMin, replicationFactorMax },
    retention: retentionChanges((rule) => version[rule]),
    keepsVersions: true,
    author: author || undefined,
    ifCid,
    isEdit: true
  }
}

/** @throws ClusterError the errors of `splitEditPath` */
export function namesOfEdit({ action, path }: Pick<ForwardedEdit, 'action' | 'path'>): string[] {
  return action === 'merge' && path === '' ? [] : splitEditPath(path)
}

function treeEditOf({ action, path: text, version: { target } }: ForwardedEdit): TreeEdit {
  const path = namesOfEdit({ action, path: text })
  if (action === 'put' || action === 'merge') return { action, path, cid: parseCid(target) }
  return action === 'move' ? { action, path, source: splitEditPath(target) } : { action: 'remove', path }
}
