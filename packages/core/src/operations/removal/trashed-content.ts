import { cidToText, ClusterError, Time } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { PinWriter } from '../../consensus/pin-writer.ts'
import { CLUSTER_DAG_TIMEOUT, linksOf } from '../../content/meta-pins.ts'
import type { MetaPinSources } from '../../content/meta-pins.ts'
import { isReadableFrom, readManifest } from '../../content/shards/manifest.ts'
import { isChildPin } from '../../state/child-pin-metadata.ts'
import { pinKey } from '../../state/codec/index.ts'
import { asRequested } from '../../state/control.ts'
import { policyNameOf } from '../../state/policy-pins.ts'
import { isHeldForRequests, isLesser, sharedPin } from '../../state/retention.ts'
import { trashedPin } from '../../tracker/trash/entry.ts'
import type { Pinning } from '../pin/pinning.ts'
import type { ChildPins } from '../pin/sharded/child-pins.ts'
import type { TrashPeers } from './trash-peers.ts'

export interface TrashedContentComponents extends MetaPinSources {
  writer: PinWriter
  trashPeers: TrashPeers
  pinning: Pick<Pinning, 'pin'>
  childPins: Pick<ChildPins, 'restore' | 'recordConverted'>
}

/** A pin in the trash whose content is still stored. */
export interface Trashed {
  readonly pin: Pin
  readonly childPins: readonly Pin[]
  readonly bytes: number | undefined
}

/** Pins by their pin keys. The value is undefined for a CID that is neither in the pinset nor in the trash. */
type Parts = Map<string, { pin: Pin; isHeld: boolean } | undefined>

/** Finds content in the trash of the peers, with its shards, and pins it again. Ignores its owners. */
export class TrashedContent {
  readonly #components: TrashedContentComponents

  constructor(components: TrashedContentComponents) {
    this.#components = components
  }

  /** @throws ClusterError `ERR_NOT_IN_TRASH` unless the peers that are up hold the content, or enough shards of it */
  async find(cid: CID, options: AbortOptions): Promise<Trashed> {
    const { ipfs, trashPeers } = this.#components
    const entry = (await trashPeers.find([cid], options)).get(pinKey(cid))
    const pin = entry && trashedPin(cid, entry.pin)
    if (entry === undefined || pin === undefined || isChildPin(pin)) throw notInTrash(cid)
    const bytes = entry.bytes || undefined
    if (pin.type !== 'meta-pin') {
      if (!entry.isHeld) throw notInTrash(cid)
      return { pin, childPins: [], bytes }
    }
    const parts = await this.#findParts(pin, options)
    const manifest = parts.size === 0 ? undefined : await readManifest(ipfs, pin, options)
    const childPins = [...parts.values()].flatMap((part) => part?.pin ?? [])
    const isReadable = isReadableFrom((each) => parts.get(pinKey(each))?.isHeld === true, childPins, manifest)
    if (isReadable && childPins.length === parts.size) return { pin, childPins, bytes }
    throw notInTrash(cid, 'too many of its shards were purged, or are on peers that are down')
  }

  /** The child pins of a CID that is pinned or in the trash, with the cluster DAG first. */
  async partsOf(cid: CID, options: AbortOptions): Promise<Pin[]> {
    const [root] = (await this.#lookUp([cid], options)).values()
    const parts = root?.pin.type === 'meta-pin' ? await this.#findParts(root.pin, options) : []
    return [...parts.values()].flatMap((part) => part?.pin ?? [])
  }

  /** @param lesser - the pin that the restored one replaces */
  async put(trashed: Pin, parts: readonly Pin[], lesser?: Pin): Promise<void> {
    const { writer, pinning, childPins } = this.#components
    const pin = { ...trashed, timestamp: Time.now() }
    const edit = (existing: Pin | undefined): Pin => {
      if (existing === undefined || lesser === undefined) return existing ?? pin
      if (!isLesser(existing)) throw alreadyPinned(pin.cid)
      return isHeldForRequests(existing) ? sharedPin(pin, Infinity) : pin
    }
    if (lesser?.reference?.equals(pin.reference) === false) await childPins.recordConverted(lesser.reference, [pin.cid])
    if (pin.type === 'meta-pin') await childPins.restore(pin, parts, edit)
    // A damaged entry has lost its placement, so it is pinned like a new pin.
    else if (pin.replicationFactorMin === 0) await pinning.pin(pin.cid, pin)
    else await writer.update(pin.cid, 'keep', edit, { restores: trashed })
  }

  /** Like {@link put}, for a pin that only pin requests own. */
  putRequested({ pin, childPins }: Trashed): Promise<void> {
    return this.put(asRequested(pin, policyNameOf(pin)), childPins)
  }

  /**
   * Looks up the cluster DAG and the shards of a sharded pin. The result is empty if the cluster DAG cannot be read.
   */
  async #findParts({ reference }: Pin, options: AbortOptions): Promise<Parts> {
    const read = (cid: CID): Promise<CID[]> =>
      linksOf(this.#components, cid, { signal: withTimeout(CLUSTER_DAG_TIMEOUT, options.signal) }).catch(() => [])
    const [clusterDag] = (await this.#lookUp(reference === null ? [] : [reference], options)).values()
    const links = clusterDag?.isHeld === true ? await read(clusterDag.pin.cid) : []
    return this.#lookUp(clusterDag === undefined || links.length === 0 ? [] : [clusterDag.pin.cid, ...links], options)
  }

  /** Looks in the pinset, and then in the trash. */
  async #lookUp(cids: readonly CID[], options: AbortOptions): Promise<Parts> {
    const { state, trashPeers } = this.#components
    const pins = await Promise.all(cids.map((cid) => state.get(cid, options)))
    const unpinned = cids.filter((_, i) => pins[i] === undefined)
    const entries = await trashPeers.find(unpinned, options)
    return new Map(
      cids.map((cid, i) => {
        const entry = entries.get(pinKey(cid))
        const pin = pins[i] ?? (entry && trashedPin(cid, entry.pin))
        return [pinKey(cid), pin && { pin, isHeld: entry?.isHeld ?? true }]
      })
    )
  }
}

export function alreadyPinned(cid: CID): ClusterError {
  return new ClusterError(
    'ERR_NOT_IN_TRASH',
    `cannot restore ${cidToText(cid)}: it is pinned, and has no earlier pin in the trash. See its options with "ipfs-cluster-ctl pin ls ${cidToText(cid)}"`
  )
}

export function notInTrash(
  cid: CID,
  cause = 'it was purged or never in the trash, or its peers are down'
): ClusterError {
  return new ClusterError(
    'ERR_NOT_IN_TRASH',
    `cannot restore ${cidToText(cid)}: ${cause}. Start those peers, or add the content again`
  )
}
