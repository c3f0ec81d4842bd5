import { cidToText, isHeld } from '@ipfs-cluster/api'
import type { EvidenceOptions, PinInfo } from '@ipfs-cluster/api'
import { canLink, decoding, linksOf } from '@ipfs-cluster/dag/read'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { damageOf, readFailureOf } from '../../ipfs/index.ts'
import type { IpfsConnector } from '../../ipfs/index.ts'
import { pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import { MAX_LISTED_HOLDINGS, settledDetail } from '../../tracker/index.ts'
import type { Holdings, StatusCounts } from '../../tracker/index.ts'
import type { Damage, DamageRecord } from './damage-record.ts'
import { isIntact } from '../shards/stored-blocks.ts'

/** Maximum number of damaged blocks that one health report reads from Kubo. */
const MAX_PROBES = 16

const CHECK_DISK = 'Check the disk, and run "verify". If the loss is permanent, remove this peer'

export interface DamageReportsComponents {
  damaged: Pick<
    DamageRecord,
    'entries' | 'acceptedLossOf' | 'unusedLosses' | 'isEmpty' | 'hasOverflowed' | 'pinsInPinset' | 'findHeld' | 'heal'
  >
  ipfs: Pick<IpfsConnector, 'getBlock' | 'isEmbedded'>
}

/** Corrects the reports of the pin tracker, which treats every pin that the IPFS node lists as an intact replica. */
export class DamageReports {
  readonly #damaged: DamageReportsComponents['damaged']
  readonly #ipfs: DamageReportsComponents['ipfs']

  constructor({ damaged, ipfs }: DamageReportsComponents) {
    this.#damaged = damaged
    this.#ipfs = ipfs
  }

  /** The keys of the pins whose status {@link status} may change. */
  get keys(): Pick<ReadonlyMap<string, unknown>, 'size' | 'has' | 'keys'> {
    return this.#damaged.entries
  }

  /**
   * Corrects the status of a damaged pin. Other peers treat `pinned` as permission to release their replicas, which may
   * be the only intact ones.
   */
  status(info: PinInfo): PinInfo {
    const damage = this.#damaged.isEmpty ? undefined : this.#damaged.entries.get(pinKey(info.cid))
    if (damage === undefined) return info
    const corrected = withDamage(info, damage)
    if (!isHeld(info)) return corrected
    const reason = damage.state === 'accepted' ? corrected.error : 'the peer retries the repair periodically'
    const lastError = damage.state === 'accepted' ? '' : corrected.error
    return { ...corrected, detail: { ...settledDetail(corrected.status, lastError), reason } }
  }

  /** Counts damaged replicas as failed pins. */
  async counts(counts: StatusCounts, { toleratesLoss = false }: EvidenceOptions = {}): Promise<StatusCounts> {
    const { pinned = 0, pin_error: failed = 0 } = counts.statuses
    const allocated = (await this.#damaged.pinsInPinset()).filter(({ isAllocated }) => isAllocated)
    const lacking = allocated.filter(({ damage }) => !toleratesLoss || damage.state !== 'accepted')
    const damaged = Math.min(pinned, lacking.length)
    if (damaged === 0) return counts
    return { ...counts, statuses: { ...counts.statuses, pinned: pinned - damaged, pin_error: failed + damaged } }
  }

  /** Reports damaged replicas, which do not count toward the safety of their pins, but must be kept. */
  async holdings(holdings: Holdings, options: AbortOptions = {}): Promise<Holdings> {
    if (this.#damaged.isEmpty) return holdings
    const recorded = await this.#damaged.pinsInPinset()
    const held = new Set(
      await this.#damaged.findHeld(
        recorded.map(({ cid }) => cid),
        options
      )
    )
    const keysOf = (pins: typeof recorded): Set<string> => new Set(pins.map(({ cid }) => pinKey(cid)))
    const accepted = keysOf(recorded.filter(({ damage }) => damage.state === 'accepted'))
    const allocated = keysOf(recorded.filter(({ isAllocated }) => isAllocated))
    const damaged = held.difference(accepted)
    // The tracker omits a retained pin that the embedded node hides, which can also be one whose loss is accepted.
    const retained = [...new Set(holdings.retained).union(held.difference(allocated))]
    const missing = [...new Set(holdings.missing).union(allocated.difference(accepted))]
    const unlisted = missing.splice(Math.max(0, MAX_LISTED_HOLDINGS - holdings.unverified.length - retained.length))
    // The content of these pins was stored once, even if it was removed and pinned again since.
    const unfetched = holdings.unfetched?.filter((key) => !this.#damaged.entries.has(key))
    const corrected = { ...holdings, missing, retained, unfetched, acceptedLoss: [...held.intersection(accepted)] }
    if (!this.#damaged.hasOverflowed)
      return { ...corrected, damaged: [...damaged], unlisted: holdings.unlisted + unlisted.length }
    // After an overflow, any pin can be damaged. The pins that are listed as missing come first, because other peers
    // would discard them.
    const suspects = new Set(missing).difference(new Set(unfetched)).union(damaged)
    return { ...corrected, damaged: [...suspects].slice(0, MAX_LISTED_HOLDINGS), unlisted: holdings.pinsetSize }
  }

  /** See `DamageRecord.hasOverflowed`. */
  get hasOverflowed(): boolean {
    return this.#damaged.hasOverflowed
  }

  /** See `PeerHoldings.unusedLosses`. */
  unusedLosses(): Promise<number[]> {
    return this.#damaged.unusedLosses()
  }

  /**
   * Decides whether a replica with an accepted loss may be released to one that omits the same blocks. That needs
   * proof that this node has lost them, or a garbage collection would delete the only copies once its disk is back.
   *
   * @returns undefined without an accepted loss; otherwise the reason to keep the replica, which is empty with proof
   */
  async doubtOfLoss(cid: CID, options: AbortOptions): Promise<string | undefined> {
    const damage = this.#damaged.acceptedLossOf(cid)
    if (damage === undefined) return undefined
    if (damage.blocks.size < damage.lost) return `too many blocks are damaged to prove their loss. ${CHECK_DISK}`
    for (const block of [...damage.blocks.values()]) {
      const doubt = await this.#doubtOf(block, options)
      if (doubt !== undefined) return `block ${cidToText(block)} ${doubt}`
    }
    return ''
  }

  async #doubtOf(cid: CID, options: AbortOptions): Promise<string | undefined> {
    const read = this.#ipfs.getBlock(cid, { ...options, isLocal: true, isUncached: true })
    const state = await read.then((data) => (isIntact({ cid, data }) ? 'intact' : 'corrupt'), readFailureOf)
    if (state === 'corrupt') return undefined
    if (state === 'intact') {
      await this.#damaged.heal(cid)
      return 'can be read again, and is not replicated yet'
    }
    if (state !== 'missing') return `cannot be read, but may be intact. ${CHECK_DISK}`
    // Kubo reports the blocks of an unmounted disk as missing, and caches that answer until its restart.
    if ((await this.#ipfs.isEmbedded?.(options)) === true) return undefined
    return `is missing, which Kubo also reports for an unmounted disk until its restart. ${CHECK_DISK}`
  }

  /**
   * Finds a pin that makes the garbage collections of Kubo fail, because it cannot read the links of a block. An
   * accepted loss does not change that. The embedded node reports such a pin itself.
   */
  async gcBlockedBy(options: AbortOptions): Promise<string | undefined> {
    const suspects = new Map<string, CID[]>()
    for (const [key, { blocks }] of this.#damaged.entries) {
      const linking = [...blocks.values()].filter(({ code }) => canLink(code))
      if (linking.length > 0) suspects.set(key, linking)
    }
    const [first] = suspects.keys()
    if (first === undefined) return undefined
    // If the node does not respond, the recorded damage is the only evidence.
    const key = await this.#findBlocking(suspects, options).catch(() => first)
    return key === undefined ? undefined : cidToText(pinKeyToCid(key))
  }

  /** @param suspects - the damaged blocks that can have links, by the keys of their pins */
  async #findBlocking(suspects: ReadonlyMap<string, CID[]>, options: AbortOptions): Promise<string | undefined> {
    if ((await this.#ipfs.isEmbedded?.(options)) === true) return undefined
    let probes = 0
    for (const key of await this.#damaged.findHeld(Array.from(suspects.keys(), pinKeyToCid), options)) {
      for (const block of suspects.get(key) ?? [])
        if (++probes > MAX_PROBES || !(await this.#hasReadableLinks(block, options))) return key
    }
    return undefined
  }

  async #hasReadableLinks(cid: CID, options: AbortOptions): Promise<boolean> {
    const data = await this.#ipfs.getBlock(cid, { ...options, isLocal: true }).catch((err: unknown) => {
      if (damageOf(err) === undefined) throw err
    })
    if (data === undefined) return false
    try {
      const links = await decoding(cid, data, () => [...linksOf(cid, data)].length)
      // Kubo also follows the links of a corrupt block, which can lead nowhere.
      return links === 0 || isIntact({ cid, data })
    } catch {
      return false
    }
  }
}

/**
 * Adds the damage of a pin to its status. The embedded node hides a damaged pin, so the tracker then tries to pin it
 * again.
 */
function withDamage(info: PinInfo, { state, blocks, lost, mayBeWhole = false }: Damage): PinInfo {
  const isPinned = isHeld(info)
  if (state === 'accepted') {
    const error = `the loss of ${countOfBlocks(lost)} is accepted`
    return isPinned ? { ...info, status: 'pin_error', error, acceptedLoss: Math.max(1, lost) } : info
  }
  if (!isPinned && !['pin_queued', 'pinning', 'pin_error'].includes(info.status)) return info
  if (isPinned && mayBeWhole)
    return { ...info, status: 'pinning', error: 'the replica was damaged, and is being verified again' }
  const isLowerBound = state === 'partial' || blocks.size === 0
  const extent = `${isLowerBound ? 'at least ' : ''}${countOfBlocks(Math.max(1, blocks.size))}`
  const cid = cidToText(info.cid)
  const advice = `Run "ipfs-cluster-ctl verify ${cid}". "ipfs-cluster-ctl get ${cid}" restores the intact files`
  const error = `the replica has corrupt or missing blocks (${extent}). ${advice}`
  return { ...info, status: isPinned ? 'pin_error' : info.status, error }
}

function countOfBlocks(count: number): string {
  return count === 1 ? '1 block' : `${count} blocks`
}
