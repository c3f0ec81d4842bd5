/**
 * Separates the pins of a follower from those of the user who shares its Kubo. The follower names each pin that it
 * creates, and removes a pin only if the name or a recorded origin shows that it may.
 */
import { cidToText, emptyPin } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { overrideConnector } from '@ipfs-cluster/core/ipfs'
import type { Block, IpfsConnector, IpfsPinOptions } from '@ipfs-cluster/core/ipfs'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { PinOrigins } from './pin-origins.ts'

export interface OwnPinsInit {
  /** The name of the follower's pins. */
  readonly name: string
  readonly origins: Pick<PinOrigins, 'get' | 'put' | 'delete'>
  /** A follower with a budget keeps the pins of the Go release, and restores the direct pins that it has replaced. */
  readonly hasBudget: boolean
  readonly log: Pick<Logger, 'info'>
}

/** Returns a connector that neither renames nor removes the user's pins. A call fails if it cannot find the owner. */
export function withOwnPins(ipfs: IpfsConnector, { name, origins, hasBudget, log }: OwnPinsInit): IpfsConnector {
  let reportsNames = false
  const nameOf = async (cid: CID, { signal }: AbortOptions): Promise<string> =>
    (await ipfs.pinName?.(cid, { signal })) ?? ''
  const has = async (type: 'recursive' | 'direct', cid: CID, { signal }: AbortOptions): Promise<boolean> =>
    (await ipfs.findPins(type, [cidToText(cid)], { signal, incomplete: true })).size > 0

  async function isOwn(cid: CID, options: AbortOptions): Promise<boolean> {
    const current = await nameOf(cid, options)
    if (current !== '') return current === name
    const origin = await origins.get(cid)
    return origin?.kind === 'follower' || (origin?.kind === 'go' && !hasBudget)
  }

  async function pin(pinned: Pin, options: IpfsPinOptions = {}): Promise<void> {
    const { cid, maxDepth, pinUpdate } = pinned
    if (await has('direct', cid, options)) return maxDepth === 0 ? undefined : replaceDirect(pinned, options)
    // Kubo refuses a direct pin beside a recursive one, which keeps the block anyway.
    if (maxDepth === 0 && (await has('recursive', cid, options)) && !(await isOwn(cid, options))) return
    // An update copies the name of its source, so only a pin of the follower can be the source.
    const canUpdate = pinUpdate !== null && (await isOwn(pinUpdate, options))
    const mayLackName = (canUpdate || !reportsNames) && !(await has('recursive', cid, options))
    await ipfs.pin(canUpdate ? pinned : { ...pinned, pinUpdate: null }, { ...options, name })
    if (!mayLackName) return
    if ((await nameOf(cid, options)) === name) reportsNames = true
    else await origins.put(cid, { kind: 'follower' })
  }

  /**
   * Kubo replaces a direct pin with the recursive one, which therefore keeps the name and the owner. If the direct pin
   * will be restored, the replacement needs a name, because a later `ipfs pin add` of the user leaves none.
   */
  async function replaceDirect(pinned: Pin, options: IpfsPinOptions): Promise<void> {
    const current = await nameOf(pinned.cid, options)
    const isRestored = hasBudget && !(await isOwn(pinned.cid, options))
    if (isRestored) await origins.put(pinned.cid, { kind: 'direct', name: current })
    await ipfs.pin({ ...pinned, pinUpdate: null }, { ...options, name: isRestored ? current || name : current })
  }

  async function restoreDirect(cid: CID, former: string, { signal }: AbortOptions): Promise<void> {
    if (await has('recursive', cid, { signal })) {
      // Another name means that the user has pinned the content since.
      if ((await nameOf(cid, { signal })) !== (former || name)) return
      await ipfs.unpin(cid, { signal })
    }
    await ipfs.pin({ ...emptyPin(cid), mode: 'direct', maxDepth: 0 }, { signal, name: former })
  }

  return overrideConnector(ipfs, {
    pin,
    async unpin(cid, options = {}) {
      const origin = await origins.get(cid)
      if (origin?.kind === 'direct') await restoreDirect(cid, origin.name, options)
      else if (await isOwn(cid, options)) await ipfs.unpin(cid, options)
      else if ((await has('recursive', cid, options)) || (await has('direct', cid, options)))
        log.info(`${cidToText(cid)} stays pinned in Kubo, because this follower did not create the pin`)
      else options.onAbsent?.()
      if (origin !== undefined) await origins.delete(cid)
    },
    async putBlocks(blocks, options) {
      const roots: CID[] = []
      // An upload would replace an existing pin with an unnamed one, so its roots are pinned afterward.
      async function* withoutPins(): AsyncGenerator<Block, void, undefined> {
        for await (const block of blocks) {
          if (block.pin === true) roots.push(block.cid)
          yield { ...block, pin: false }
        }
      }
      await ipfs.putBlocks(withoutPins(), options)
      for (const root of roots) await pin(emptyPin(root), { signal: options?.signal })
    }
  })
}
