import { cidToText, emptyPin } from '@ipfs-cluster/api'
import { overrideConnector } from '@ipfs-cluster/core/ipfs'
import type { Block, IpfsConnector } from '@ipfs-cluster/core/ipfs'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'

/**
 * Names each pin that a follower creates, to distinguish it from the user's own pins on the same node.
 *
 * @param hasLedger - true if the follower records the direct pins that it replaces, and restores them. Otherwise, the
 *   recursive pin keeps the name of the user's pin, so that leaving does not remove it
 */
export function withPinName(ipfs: IpfsConnector, name: string, hasLedger: boolean): IpfsConnector {
  async function nameFor(cid: CID, options: AbortOptions): Promise<string | undefined> {
    const isReplacement = !hasLedger && (await ipfs.findPins('direct', [cidToText(cid)], options)).size > 0
    return isReplacement ? ipfs.pinName?.(cid, options) : name
  }

  return overrideConnector(ipfs, {
    async pin(pin, options) {
      const chosen = await nameFor(pin.cid, { signal: options?.signal })
      return ipfs.pin(pin, { ...options, ...(chosen && { name: chosen }) })
    },
    async putBlocks(blocks, options) {
      const roots: CID[] = []
      async function* withRootsNoted(): AsyncGenerator<Block, void, undefined> {
        for await (const block of blocks) {
          if (block.pin === true) roots.push(block.cid)
          yield block
        }
      }
      await ipfs.putBlocks(withRootsNoted(), options)
      // Kubo cannot name the pins of an upload, so they are renamed afterward. If the renaming loses such a pin, the
      // upload fails too.
      for (const root of roots) await ipfs.pin(emptyPin(root), { signal: options?.signal, name, renames: true })
    }
  })
}
