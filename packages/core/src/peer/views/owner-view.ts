import { cidToText, ClusterError, parseStatusFilter, Time, TrackerStatusBits } from '@ipfs-cluster/api'
import type { GlobalPinInfo, PinInfo, StatusFilter } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Gate } from '../../access/admission/gate.ts'
import type { OpenOptions } from '../../content/shards/index.ts'
import type { ContentSource } from '../../ipfs/index.ts'
import { pinKey } from '../../state/codec/index.ts'
import type { ListPinsOptions, StatusCounts } from '../../tracker/index.ts'
import { detailedEntry } from '../../tracker/listing/status-entry.ts'
import { ownedEvents, OwnedState, OwnedStatuses } from '../../operations/requests/index.ts'
import { statusEntryOf } from '../../members/status/global-pin-info.ts'
import { notPinned } from '../../state/index.ts'
import { aliasesView } from './aliases-view.ts'
import { reads } from './bound-methods.ts'
import type { Cluster } from '../interface.ts'
import { explainMissingRoot, explainNeverStored } from './never-stored.ts'
import { ownerChanges } from './owner-changes.ts'
import type { UseCases } from '../use-cases.ts'

/** Milliseconds between two checks that the content of a running read is still owned. */
const RECHECK_INTERVAL = 1000

const RECOVERABLE = parseStatusFilter('error') | TrackerStatusBits.unexpectedly_unpinned

/**
 * The cluster as a caller with the role `user` sees it: their own requests in the form of pins, and nothing of other
 * users. Every member is listed here, and methods of the grouped properties are refused unless they are listed.
 *
 * @param shared - the unrestricted view for the same caller
 */
export function ownerView(useCases: UseCases, gate: Gate, shared: Cluster, owner: string): Cluster {
  const { requests, records } = useCases
  const state = new OwnedState(requests, owner, () => gate.authorize('pins:read', 'list-pins'))
  const { byId, resolveTarget, ...changes } = ownerChanges(useCases, gate, owner, state)
  const { local, ...statuses } = statusMethods(new OwnedStatuses(state, useCases), shared)
  const refuse = (operation: string) => (): never => {
    const error = 'the role "user" can access only its own pins. Ask an operator for this information'
    gate.audit({ operation, status: 403, error })
    throw new ClusterError('ERR_FORBIDDEN', error)
  }
  const only = <T extends object>(allowed: NoInfer<Partial<T>>): T =>
    new Proxy(allowed, {
      get: (target, name) => (name in target ? Reflect.get(target, name) : refuse(String(name)))
    }) as T
  const isReadable = async (cid: CID): Promise<boolean> => (await state.find(pinKey(cid)))?.request.failure === ''
  const pinGet: Cluster['pinGet'] = async (cid) => (await state.get(cid)) ?? Promise.reject(notPinned())
  return {
    peerId: shared.peerId,
    peername: shared.peername,
    access: shared.access,
    facts: shared.facts,
    backup: shared.backup,
    trash: shared.trash,
    ...reads(shared, 'as', 'admit', 'audit', 'ready', 'waitingFor', 'convert', 'owners', 'mayHaveOwners'),
    ...reads(shared, 'filterOwned', 'invite', 'upgrade', 'countedStatus', 'peerRoles', 'privacy'),
    ...changes,
    ...statuses,
    pinGet,
    // The allocator and the trust between peers are not the concern of a user.
    async explain(cid, options) {
      const info = await statuses.status(cid, options)
      return { info, neverStored: await explainNeverStored(useCases, info, { ...options, isOwner: true }) }
    },
    missingRoot: (cid, options) => explainMissingRoot(useCases, state, cid, { ...options, isOwner: true }),
    verify: refuse('verify'),
    acceptLoss: refuse('accept-loss'),
    replacements: refuse('replacements'),
    events: ownedEvents(useCases, owner, state),
    requests: {
      owner,
      ...byId,
      get: async (id) => requests.join(await requests.get(owner, id)),
      find: async (cid) => Promise.all((await requests.find(owner, pinKey(cid))).map((each) => requests.join(each))),
      owns: async (cid) => (await state.ownedVersion(cid)) !== undefined,
      replaced: () => state.listReplaced(),
      list: (range) => state.listRequests(range),
      usage: () => records.index.usage(owner)
    },
    state: only({
      ...reads(state, 'get', 'has', 'getStored', 'list', 'listStored', 'listLines', 'listByCreation'),
      ...reads(shared.state, 'pinsPerPeer'),
      async count() {
        let count = 0
        for await (const batch of state.listOwned()) count += batch.length
        return count
      }
    }),
    local: only({ ...local, ...reads(shared.local, 'version') }),
    metrics: only({}),
    content: only({
      open: (root, options) => ownedContent(useCases, { state, owner }, shared, root, options)
    }),
    erasure: only({
      async status(cid, options) {
        if (!(await isReadable(cid))) throw notPinned()
        return { ...(await shared.erasure.status(cid, options)), name: (await pinGet(cid)).name }
      }
    }),
    sizes: only({
      ...reads(shared.sizes, 'overheadsOf'),
      async bytesOf(pins, options) {
        const owned = (await Array.fromAsync(state.listOwned({ keys: pins.map(({ key }) => key) }))).flat()
        const readable = new Set(owned.flatMap(({ request, pin }) => (request.failure === '' ? pinKey(pin.cid) : [])))
        const sizes = await shared.sizes.bytesOf(pins, options)
        return pins.map(({ key }, i) => (readable.has(key) ? sizes[i] : undefined))
      },
      async attach(pins, options) {
        const sized = await shared.sizes.attach(pins, options)
        return Promise.all(sized.map(async (pin) => ((await isReadable(pin.cid)) ? pin : { ...pin, size: undefined })))
      }
    }),
    aliases: aliasesView(useCases, gate, resolveTarget),
    policies: only(reads(shared.policies, 'get')),
    confirmed: confirmedRequests(state, shared),
    // These two methods are allowed, because the Pinning Service API reports the addresses of the IPFS nodes.
    members: only(reads(shared.members, 'apis', 'rows')),
    denylist: only(reads(shared.denylist, 'checkPath')),
    holdings: only({}),
    repair: only({}),
    webhooks: only({}),
    consensus: {}
  }
}

/**
 * The content below a pin of the user, or a version of an alias that is shared with them. A read can make the IPFS node
 * fetch blocks, so access is checked again while it runs. The read ends if the user loses access, for example because
 * their pin request has failed.
 */
function ownedContent(
  { denials, aliasTable }: UseCases,
  { state, owner }: { state: OwnedState; owner: string },
  shared: Cluster,
  root: CID,
  options: OpenOptions | undefined
): ContentSource {
  const findOwned = async (): Promise<CID> => {
    const owned = (await state.ownedVersion(root)) ?? (aliasTable.isShared(root, owner) ? root : undefined)
    if (owned === undefined)
      throw new ClusterError('ERR_NO_FILE', `${cidToText(root)} is not one of your pins. Pin it first`)
    return owned
  }
  const source = findOwned().then((owned) => shared.content.open(owned, options))
  // The first read reports the error, so it is ignored here.
  const opened = source.catch(() => undefined)
  let checkedAt = performance.now()
  return {
    async getBlock(cid, each) {
      if (performance.now() - checkedAt > RECHECK_INTERVAL) {
        await findOwned()
        checkedAt = performance.now()
      }
      return (await source).getBlock(cid, each)
    },
    checkPath: (cid, path) => denials.checkBelow(cid, path),
    readAhead: (cid, signal) => void opened.then((content) => content?.readAhead?.(cid, signal)).catch(() => {})
  }
}

/** A failed request is never confirmed, even if the cluster stores the content for another user. */
function confirmedRequests(state: OwnedState, shared: Cluster): Cluster['confirmed'] {
  return {
    async check({ cid }, options) {
      const owned = await state.find(pinKey(cid))
      if (owned === undefined) throw notPinned()
      if (owned.verdict?.status === 'pin_error') throw new ClusterError('ERR_NOT_PINNED', owned.verdict.error)
      const pin = await shared.state.get(cid, options)
      return pin === undefined ? 'the pin is not in the pinset' : shared.confirmed.check(pin, options)
    },
    async *list(options) {
      for await (const batch of state.listOwned(options)) {
        const pins = new Map(
          batch.filter(({ verdict }) => verdict === undefined).map(({ pin }) => [pinKey(pin.cid), pin])
        )
        if (pins.size === 0) continue
        for await (const { cid } of shared.confirmed.list({ ...options, keys: [...pins.keys()] })) {
          const pin = pins.get(pinKey(cid))
          if (pin !== undefined) yield pin
        }
      }
    }
  }
}

type StatusMethods = Pick<
  Cluster,
  'status' | 'statusAll' | 'listStatuses' | 'recover' | 'recoverLocal' | 'recoverAll'
> & {
  local: Pick<Cluster['local'], 'status' | 'list' | 'recoverAll' | 'pinCounts'>
}

function statusMethods(statuses: OwnedStatuses, shared: Cluster): StatusMethods {
  const list = (filter: StatusFilter, options?: ListPinsOptions): AsyncIterable<GlobalPinInfo[]> =>
    statuses.list((...args) => shared.listStatuses(...args), filter, options)
  async function* listLocal(filter: StatusFilter, options?: ListPinsOptions): AsyncGenerator<PinInfo[]> {
    for await (const batch of statuses.list((...args) => shared.local.list(...args), filter, options)) {
      yield batch.flatMap((global) => statusEntryOf(global).peers.flatMap(({ info }) => info ?? []))
    }
  }
  const recover: Cluster['recover'] = (cid, options) => statuses.global(cid, () => shared.recover(cid, options))
  const recoverLocal: Cluster['recoverLocal'] = async (cid, options) => {
    const info = await statuses.local(cid, () => shared.recoverLocal(cid, options))
    if (info.status === 'unpinned') throw notPinned()
    return info
  }
  return {
    status: (cid, options) => statuses.global(cid, () => shared.status(cid, options)),
    async *statusAll(filter, options) {
      for await (const batch of list(filter, options)) yield* batch
    },
    async *listStatuses(filter, options) {
      for await (const batch of list(filter, options)) yield batch.map(statusEntryOf)
    },
    recover,
    recoverLocal,
    async *recoverAll(options) {
      for await (const batch of list(RECOVERABLE, options)) for (const { cid } of batch) yield recover(cid, options)
    },
    local: {
      status: (cid, options) => statuses.local(cid, () => shared.local.status(cid, options)),
      async *list(filter, options) {
        for await (const batch of listLocal(filter, options))
          yield batch.map((info) => detailedEntry(pinKey(info.cid), info))
      },
      async *recoverAll(options?: AbortOptions) {
        for await (const batch of listLocal(RECOVERABLE, options))
          for (const { cid } of batch) yield recoverLocal(cid, options)
      },
      async pinCounts(options) {
        const counts: StatusCounts['statuses'] = {}
        for await (const batch of listLocal(0, options))
          for (const { status } of batch) counts[status] = (counts[status] ?? 0) + 1
        return { statuses: counts, comparedAt: Time.now() }
      }
    }
  }
}
