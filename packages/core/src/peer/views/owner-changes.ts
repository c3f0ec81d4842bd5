import {
  bytesLeft,
  cidToText,
  ClusterError,
  defaultPinOptions,
  emptyPin,
  LIMITS,
  normalizeLabels,
  quote,
  splitIpfsPath,
  tryParseCid,
  withPinChanges
} from '@ipfs-cluster/api'
import type { AddParams, PinOptions, PinRequest } from '@ipfs-cluster/api'
import { resolve as resolvePath } from '@ipfs-cluster/dag/read'
import type { CID } from 'multiformats/cid'
import { refusalOf } from '../../access/admission/gate.ts'
import type { Gate } from '../../access/admission/gate.ts'
import { changesFor } from '../../access/user-rates.ts'
import { pinKey } from '../../state/codec/index.ts'
import { isVersion, versionId } from '../../operations/aliases/version.ts'
import type { ResolveOptions } from '../../operations/pin/interface.ts'
import { labelsOf, labelsOfAdd } from '../../operations/requests/index.ts'
import { bytesError } from '../../operations/requests/quotas.ts'
import type { OwnedPin, OwnedRequests, OwnedState, RequestLabels } from '../../operations/requests/index.ts'
import type { Cluster } from '../interface.ts'
import { notPinned, policyNameOf, withPolicyName } from '../../state/index.ts'
import type { UseCases } from '../use-cases.ts'
import { callUnpin } from './removal-views.ts'
import { uploadRequested } from './requested-upload.ts'
import { uploads } from './uploads.ts'
import { missingBlocks } from './blocks-view.ts'

type OwnerChanges = Pick<
  Cluster,
  'pin' | 'pinPath' | 'pinProvisionally' | 'changePin' | 'unpin' | 'unpinPath' | 'add' | 'missingBlocks' | 'resolve'
> & {
  readonly byId: Pick<OwnedRequests, 'add' | 'remove' | 'reserve'>
  /** Like `resolve`, for a path whose content is to be pinned. */
  readonly resolveTarget: Cluster['resolve']
}

/** The changes of a caller with the role `user`. They change the requests of that user instead of pins. */
export function ownerChanges(useCases: UseCases, gate: Gate, owner: string, state: OwnedState): OwnerChanges {
  const { requests, reservations, sizes, pinning, adder, rates, recentUploads } = useCases
  const { caller, admit, call, stream } = gate
  const canChange = refusalOf(caller, 'pins:write') === undefined

  /**
   * Keeps the labels of an existing request unless the caller may change them. A token for uploads must not rename an
   * existing request, or make it expire.
   */
  const labelsFor =
    (labels: (previous?: RequestLabels) => RequestLabels) =>
    (previous: PinRequest | undefined): RequestLabels =>
      canChange || previous === undefined ? labels(previous) : previous

  /** Throws if a deploy token pins content that its user has neither uploaded recently nor pinned. */
  async function checkPinnable(cid: CID | undefined): Promise<void> {
    if (canChange) return
    if (cid !== undefined && (recentUploads.has(owner, cid) || (await state.ownedVersion(cid)) !== undefined)) return
    throw new ClusterError(
      'ERR_FORBIDDEN',
      `this token can pin only what its user has uploaded. Upload ${cid === undefined ? 'the content' : cidToText(cid)} first, or use a token with the scope "full"`
    )
  }

  /**
   * The changeable requests of the user for a CID, newest first.
   *
   * @throws ClusterError `ERR_NOT_PINNED` if the user has no pin request for the CID, `ERR_ALIAS_CONFLICT` if all of
   *   them are versions of aliases
   */
  async function requestsFor(cid: CID): Promise<[PinRequest, ...PinRequest[]]> {
    const all = await requests.find(owner, pinKey(cid))
    const [newest = all[0], ...others] = all.filter(({ alias }) => alias === undefined).reverse()
    if (newest === undefined) throw notPinned()
    return [changeable(newest), ...others]
  }

  async function labelsForPin(cid: CID, options: PinOptions): Promise<RequestLabels> {
    const labels = labelsOf(options)
    if (options.pinUpdate === null || options.pinUpdate.equals(cid)) return labels
    const [source] = await requestsFor(options.pinUpdate)
    return {
      ...normalizeLabels(source),
      name: labels.name || source.name,
      expireAt: labels.expireAt.isZero ? source.expireAt : labels.expireAt
    }
  }

  /** The options that decide which peers get the uploaded content of a request. */
  async function placementFor(labels: RequestLabels): Promise<PinOptions> {
    return withPolicyName(defaultPinOptions(), await requests.policyFor(owner, labels))
  }

  const resolve: Cluster['resolve'] = async (path, options) => {
    const [namespace, , ...names] = splitIpfsPath(path)
    const segments = namespace === 'ipns' ? names.length + 1 : names.length
    if (segments > LIMITS.userSegments)
      throw new ClusterError(
        'ERR_BAD_PATH',
        `the path has more than ${LIMITS.userSegments} segments. Use the CID of the content`
      )
    await rates.consume('paths', owner, segments, options)
    if (names.length > 0) await chargePath(useCases, state, owner, path, options)
    return pinning.resolve(path, options)
  }

  const pin: Cluster['pin'] = async (cid, pinOptions, { supersedes, isAdded = false, signal } = {}) => {
    const replaced = supersedes?.equals(cid) === false ? supersedes : undefined
    if (replaced !== undefined) await admit({ kind: 'unpin', cid: replaced }, { signal })
    return call({ kind: 'pin', cid, options: pinOptions, isAdded }, { signal }, async () => {
      if (!isAdded) await checkPinnable(cid)
      const labels = await labelsForPin(cid, pinOptions)
      const old = replaced === undefined ? [] : await requestsFor(replaced)
      const allocations = isAdded ? await adder.allocateStored(await placementFor(labels), { signal }) : undefined
      const bytes = isAdded ? await sizes.measureLocal(cid, { signal }) : undefined
      const chooseLabels = labelsFor(() => labels)
      const isReplacement = old.length > 0
      const owned = await requests.put(owner, cid, chooseLabels, { isReplacement, allocations, bytes, signal })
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

  const place = async (params: AddParams): Promise<AddParams> => ({
    ...params,
    ...(await placementFor(labelsOfAdd(params))),
    shardSize: params.shardSize
  })

  const upload: Cluster['add'] = async function* (entries, params, options = {}) {
    const labels = labelsOfAdd(params)
    const { token } = caller
    yield* uploadRequested(useCases, entries, await place(params), {
      ...options,
      user: owner,
      token,
      async request(root, put) {
        const chooseLabels = labelsFor(() => labels)
        const owned = await requests.put(owner, root, chooseLabels, put)
        return owned.pin.warning
      }
    })
  }

  return {
    resolve,
    async resolveTarget(path, options) {
      if (!canChange) {
        const [namespace, root = ''] = splitIpfsPath(path)
        await checkPinnable(namespace === 'ipns' ? undefined : tryParseCid(root))
      }
      return resolve(path, options)
    },
    pin,
    pinPath: async (path, pinOptions, options) => pin(await resolve(path, options), pinOptions, options),
    async pinProvisionally(cid, options = {}) {
      await admit({ kind: 'pin', cid, options: defaultPinOptions(), isAdded: true }, options)
      // The DAG must be complete. Otherwise, the IPFS node could fetch missing blocks, and no quota would limit that.
      if ((await sizes.measureLocal(cid, options)) === undefined)
        throw new ClusterError(
          'ERR_IPFS',
          'the IPFS node cannot read the complete DAG. Upload all blocks, or pin the CID'
        )
      await adder.pinProvisionally(cid, options)
    },
    changePin(cid, changes, { create = false, signal } = {}) {
      const changed = (labels?: RequestLabels): PinOptions => withPinChanges({ ...emptyPin(cid), ...labels }, changes)
      const createRequest = async (): Promise<OwnedPin['pin']> => {
        await checkPinnable(cid)
        const chooseLabels = labelsFor((previous) => labelsOf(changed(previous)))
        const owned = await requests.put(owner, cid, chooseLabels, { signal })
        return owned.pin
      }
      const changeRequest = async (): Promise<OwnedPin['pin']> => {
        const [request] = await requestsFor(cid)
        // Admission has counted one change, but the whole request is written again, so the rest is charged here.
        await rates.consume('requests', owner, changesFor(changed(request)) - 1, { signal })
        const effective = policyNameOf((await requests.join(request)).pin)
        if (![undefined, policyNameOf(request), effective].includes(policyNameOf(changed(request))))
          throw new ClusterError(
            'ERR_FORBIDDEN',
            'the role "user" cannot change the policy of a pin, which other users can share. Ask an operator'
          )
        await requests.update(request, (current) => ({ ...current, ...labelsOf(changed(current)) }))
        const updated = await requests.get(owner, request.id)
        return (await requests.join(updated)).pin
      }
      if (create) return call({ kind: 'pin', cid, options: changed() }, { signal }, createRequest)
      return call({ kind: 'change-pin', cid, changes }, { signal }, changeRequest)
    },
    unpin,
    unpinPath: async (path, options) => unpin(await resolve(path, { ...options, allowDenied: true }), options),
    add: (entries, params, options) =>
      stream(
        { kind: 'add', params },
        options,
        () => uploads(useCases, gate, upload)(entries, params, options),
        ({ cid }) => cid?.toString()
      ),
    missingBlocks: missingBlocks(useCases, gate, place),
    byId: {
      reserve,
      async add(cid, labels, { replaces, signal } = {}) {
        const options = { ...defaultPinOptions(), ...labels }
        const old = replaces === undefined ? undefined : changeable(await requests.get(owner, replaces))
        if (old !== undefined) await admit({ kind: 'unpin', cid: old.cid }, { signal })
        return call({ kind: 'pin', cid, options }, { signal }, async () => {
          await checkPinnable(cid)
          // Listings show the labels of the newest request.
          const newest = (await requests.find(owner, pinKey(cid))).findLast(({ alias }) => alias === undefined)
          const chooseLabels = labelsFor(() => labelsOf(options))
          const owned = await requests.put(owner, cid, () => chooseLabels(newest), {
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

/**
 * Charges a user for the blocks that the IPFS node fetches along a path. Unless they belong to a pin of the user, they
 * count as leftovers.
 */
async function chargePath(
  { users, content, reservations, pinning }: UseCases,
  state: OwnedState,
  owner: string,
  path: string,
  options: ResolveOptions = {}
): Promise<void> {
  const user = await users.get(owner)
  if (user.maxBytes === 0) return
  const [namespace, name, ...segments] = splitIpfsPath(path)
  const root = await pinning.resolve(`/${namespace}/${name}`, options)
  if ((await state.ownedVersion(root)) !== undefined) return
  if (bytesLeft(user) <= 0) throw bytesError(user, 1)
  const source = content.open(root, options)
  let bytes = 0
  const get = async (cid: CID): Promise<Uint8Array> => {
    const block = await source.getBlock(cid, options)
    bytes += block.length
    return block
  }
  // An error is ignored, because the IPFS node then reports a missing path with its own message.
  await resolvePath({ get }, { namespace: 'ipfs', root, segments }, options).catch(() => {})
  await reservations.addLeftovers(owner, { bytes, pins: 0 })
}

/**
 * Refuses a request that is an alias version. Only its alias can remove a version, so that cleaning up pins cannot take
 * a site offline.
 */
function changeable(request: PinRequest): PinRequest {
  if (!isVersion(request)) return request
  throw new ClusterError(
    'ERR_ALIAS_CONFLICT',
    `the pin is a version of the alias ${quote(request.alias.name)}. Unless it is current, remove it with "ipfs-cluster-ctl alias rm ${request.alias.name}@${versionId(request)}"`
  )
}
