import {
  ClusterError,
  defaultPinOptions,
  emptyPin,
  quote,
  splitIpfsPath,
  UPLOAD_SCOPES,
  withPinChanges
} from '@ipfs-cluster/api'
import type { PinOptions, PinRequest } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { Gate } from '../../access/admission/gate.ts'
import { pinKey } from '../../state/codec/index.ts'
import { labelsOf, labelsOfAdd } from '../../operations/requests/index.ts'
import type { OwnedRequests, RequestLabels } from '../../operations/requests/index.ts'
import type { Cluster } from '../interface.ts'
import { notPinned, policyNameOf, withPolicyName } from '../../state/index.ts'
import type { UseCases } from '../use-cases.ts'
import { withAliases } from './aliases-view.ts'
import { callUnpin } from './removal-views.ts'
import { uploadRequested } from './requested-upload.ts'

/** Segments of a path that a user can resolve. */
const MAX_SEGMENTS = 32

type OwnerChanges = Pick<
  Cluster,
  'pin' | 'pinPath' | 'pinProvisionally' | 'changePin' | 'unpin' | 'unpinPath' | 'add' | 'resolve'
> & {
  readonly byId: Pick<OwnedRequests, 'add' | 'remove' | 'reserve'>
}

/** The changes of a caller with the role `user`. They change the requests of that user instead of pins. */
export function ownerChanges(useCases: UseCases, gate: Gate, owner: string): OwnerChanges {
  const { requests, reservations, sizes, pinning, adder, rates } = useCases
  const { caller, admit, call, stream } = gate

  /** The changeable requests of the user for a CID, newest first. @throws ClusterError `ERR_NOT_PINNED`, `ERR_ALIAS_CONFLICT` */
  async function requestsFor(cid: CID): Promise<[PinRequest, ...PinRequest[]]> {
    const all = await requests.find(owner, pinKey(cid))
    const [newest = all[0], ...others] = all.filter(({ alias }) => alias === undefined).reverse()
    if (newest === undefined) throw notPinned()
    return [changeable(newest), ...others]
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
    callUnpin(gate, cid, options, async () => {
      const all = await requestsFor(cid)
      if (options?.dryRun !== true) {
        await requests.remove(all)
        await requests.endReplacements(owner, cid, 'restore')
      }
      return (await requests.join(all[0])).pin
    })

  const reserve: OwnedRequests['reserve'] = () => reservations.reserve(owner, caller.token?.maxBytes)

  const upload: Cluster['add'] = async function* (entries, params, { signal, beforePin } = {}) {
    const labels = labelsOfAdd(params)
    const { token } = caller
    // A token for uploads must not rename an existing request, or make it expire.
    const labelsFor = (previous: PinRequest | undefined): RequestLabels =>
      token !== undefined && token.scope in UPLOAD_SCOPES ? (previous ?? labels) : labels
    const placed = { ...params, ...(await placementFor(labels)), shardSize: params.shardSize }
    yield* uploadRequested(useCases, entries, placed, {
      signal,
      beforePin,
      user: owner,
      token,
      request: (root, options) => requests.put(owner, root, labelsFor, options)
    })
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
          const effective = policyNameOf((await requests.join(request)).pin)
          if (![undefined, policyNameOf(request), effective].includes(policyNameOf(changed(request))))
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
    unpinPath: async (path, options) => unpin(await resolve(path, { ...options, allowDenied: true }), options),
    add: (entries, params, options) =>
      stream(
        { kind: 'add', params },
        options,
        () => withAliases(useCases, gate, upload)(entries, params, options),
        ({ cid }) => cid?.toString()
      ),
    byId: {
      reserve,
      async add(cid, labels, { replaces, signal } = {}) {
        const options = { ...defaultPinOptions(), ...labels }
        const old = replaces === undefined ? undefined : changeable(await requests.get(owner, replaces))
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
        const request = changeable(await requests.get(owner, id))
        await call({ kind: 'unpin', cid: request.cid }, options, async () => {
          await requests.remove([request])
          await requests.endReplacements(owner, request.cid, 'remove')
        })
      }
    }
  }
}

/** Only its alias can remove a version, so that cleaning up pins cannot take a site offline. */
function changeable(request: PinRequest): PinRequest {
  if (request.alias === undefined) return request
  throw new ClusterError(
    'ERR_ALIAS_CONFLICT',
    `the pin is a version of the alias ${quote(request.alias.name)}. To release it, deploy with a lower --keep, or remove the alias`
  )
}
