import { ClusterError, defaultPinOptions, emptyPin, splitIpfsPath, withPinChanges } from '@ipfs-cluster/api'
import type { PinOptions, PinRequest } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { AddOptions } from '../../adder/interface.ts'
import type { Gate } from '../../admission/gate.ts'
import { pinKey } from '../../codec/index.ts'
import { labelsOf, labelsOfAdd } from '../../requests/index.ts'
import type { OwnedRequests, RequestLabels } from '../../requests/index.ts'
import type { Cluster } from '../interface.ts'
import { notPinned, policyNameOf, withPolicyName } from '../../state/index.ts'
import type { UseCases } from '../use-cases.ts'

/** Segments of a path that a user can resolve. */
const MAX_SEGMENTS = 32

type OwnerChanges = Pick<
  Cluster,
  'pin' | 'pinPath' | 'pinProvisionally' | 'changePin' | 'unpin' | 'unpinPath' | 'add' | 'resolve'
> & {
  readonly byId: Pick<OwnedRequests, 'add' | 'remove' | 'reserve'>
}

/** The changes of a caller with the role `user`. They change the requests of that user instead of pins. */
export function ownerChanges(
  { requests, reservations, sizes, pinning, adder, tokens, rates }: UseCases,
  { caller, admit, call, stream }: Gate,
  owner: string
): OwnerChanges {
  /** The requests of the user for a CID, newest first. @throws ClusterError `ERR_NOT_PINNED` */
  async function requestsFor(cid: CID): Promise<[PinRequest, ...PinRequest[]]> {
    const [newest, ...others] = (await requests.find(owner, pinKey(cid))).reverse()
    if (newest === undefined) throw notPinned()
    return [newest, ...others]
  }

  async function labelsForPin(cid: CID, options: PinOptions): Promise<RequestLabels> {
    const labels = labelsOf(options)
    if (options.pinUpdate === null || options.pinUpdate.equals(cid)) return labels
    const [{ name, metadata, origins, expireAt }] = await requestsFor(options.pinUpdate)
    return {
      name: labels.name || name,
      metadata,
      origins,
      expireAt: labels.expireAt.isZero ? expireAt : labels.expireAt
    }
  }

  /** The options that decide which peers get the uploaded content of a request. */
  async function placementFor(labels: RequestLabels): Promise<PinOptions> {
    return withPolicyName(defaultPinOptions(), await requests.policyFor(owner, labels))
  }

  /** The IPFS node fetches the directories along a path, and they count toward no quota. */
  const resolve: Cluster['resolve'] = async (path, options) => {
    const [namespace, , ...names] = splitIpfsPath(path)
    const segments = names.length + Number(namespace === 'ipns')
    if (segments > MAX_SEGMENTS)
      throw new ClusterError(
        'ERR_BAD_PATH',
        `the path has more than ${MAX_SEGMENTS} segments. Use the CID of the content`
      )
    await rates.consume('paths', owner, segments, options)
    return pinning.resolve(path, options)
  }

  const pin: Cluster['pin'] = async (cid, pinOptions, { supersedes, isAdded = false, signal } = {}) => {
    const replaced = supersedes?.equals(cid) === false ? supersedes : undefined
    if (replaced !== undefined) await admit({ kind: 'unpin', cid: replaced }, { signal })
    return call({ kind: 'pin', cid, options: pinOptions }, { signal }, async () => {
      const labels = await labelsForPin(cid, pinOptions)
      const old = replaced === undefined ? [] : await requestsFor(replaced)
      const allocations = isAdded ? await adder.allocateStored(await placementFor(labels), { signal }) : undefined
      const bytes = isAdded ? await sizes.measureLocal(cid, { signal }) : undefined
      const owned = await requests.put(owner, cid, () => labels, {
        isReplacement: old.length > 0,
        allocations,
        bytes,
        signal
      })
      for (const request of old) await requests.replace(request, cid)
      return owned.pin
    })
  }

  const unpin: Cluster['unpin'] = (cid, options) =>
    call({ kind: 'unpin', cid }, options, async () => {
      const all = await requestsFor(cid)
      await requests.remove(all)
      await requests.endReplacements(owner, cid, 'restore')
      return (await requests.join(all[0])).pin
    })

  const reserve: OwnedRequests['reserve'] = () => reservations.reserve(owner, caller.token?.maxBytes)

  const upload: Cluster['add'] = async function* (entries, params, { signal } = {}) {
    const labels = labelsOfAdd(params)
    const { token } = caller
    // An add-only token must not rename an existing request, or make it expire.
    const labelsFor = (previous: PinRequest | undefined): RequestLabels =>
      token?.scope === 'add-only' ? (previous ?? labels) : labels
    using reservation = await reserve()
    const counted = new Map<string, number>()
    const pinRoots: AddOptions['pinRoots'] = async (roots, allocations) => {
      await rates.consume('requests', owner, roots.length, { signal })
      // From here on, the requests count toward the quota.
      reservation[Symbol.dispose]()
      if (token !== undefined) await tokens.recheck(token.id)
      for (const root of roots)
        await requests.put(owner, root, labelsFor, { allocations, bytes: counted.get(pinKey(root)), signal })
    }
    const options: AddOptions = {
      signal,
      pinRoots,
      onBlock: (bytes) => reservation.grow(bytes),
      onSize: (root, bytes) => void counted.set(pinKey(root), bytes)
    }
    yield* adder.add(entries, { ...params, ...(await placementFor(labels)), shardSize: params.shardSize }, options)
  }

  return {
    resolve,
    pin,
    pinPath: async (path, pinOptions, options) => pin(await resolve(path, options), pinOptions, options),
    async pinProvisionally(cid, options = {}) {
      await admit({ kind: 'pin', cid, options: defaultPinOptions() }, options)
      // The IPFS node could fetch missing blocks, and no quota would limit that.
      if ((await sizes.measureLocal(cid, options)) === undefined)
        throw new ClusterError(
          'ERR_IPFS',
          'the IPFS node cannot read the complete DAG. Upload all blocks, or pin the CID'
        )
      await adder.pinProvisionally(cid, options)
    },
    changePin(cid, changes, { create = false, signal } = {}) {
      const changed = (labels?: RequestLabels): PinOptions => withPinChanges({ ...emptyPin(cid), ...labels }, changes)
      return call(
        create ? { kind: 'pin', cid, options: changed() } : { kind: 'change-pin', cid, changes },
        { signal },
        async () => {
          if (create) return (await requests.put(owner, cid, (previous) => labelsOf(changed(previous)), { signal })).pin
          const [request] = await requestsFor(cid)
          if (![undefined, policyNameOf(request)].includes(policyNameOf(changed(request))))
            throw new ClusterError(
              'ERR_FORBIDDEN',
              'the role "user" cannot change the policy of a pin, which other users can share. Ask an operator'
            )
          await requests.update(request, (current) => ({ ...current, ...labelsOf(changed(current)) }))
          return (await requests.join(await requests.get(owner, request.id))).pin
        }
      )
    },
    unpin,
    unpinPath: async (path, options) => unpin(await resolve(path, options), options),
    add: (entries, params, options) =>
      stream(
        { kind: 'add', params },
        options,
        () => upload(entries, params, options),
        ({ cid }) => cid?.toString()
      ),
    byId: {
      reserve,
      async add(cid, labels, { replaces, signal } = {}) {
        const options = { ...defaultPinOptions(), ...labels }
        const old = replaces === undefined ? undefined : await requests.get(owner, replaces)
        if (old !== undefined) await admit({ kind: 'unpin', cid: old.cid }, { signal })
        return call({ kind: 'pin', cid, options }, { signal }, async () => {
          const owned = await requests.put(owner, cid, () => labelsOf(options), {
            isSeparate: true,
            isReplacement: old !== undefined,
            signal
          })
          if (old !== undefined) await requests.replace(old, cid)
          return owned
        })
      },
      async remove(id, options) {
        const request = await requests.get(owner, id)
        await call({ kind: 'unpin', cid: request.cid }, options, async () => {
          await requests.remove([request])
          await requests.endReplacements(owner, request.cid, 'remove')
        })
      }
    }
  }
}
