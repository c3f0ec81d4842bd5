import { emptyPin } from '@ipfs-cluster/api'
import { overrideConnector } from '@ipfs-cluster/core/ipfs'
import type { Block, IpfsConnector } from '@ipfs-cluster/core/ipfs'
import type { CID } from 'multiformats/cid'

/** Names each pin that a follower creates, which tells it from those that the owner of the node has created. */
export function withPinName(ipfs: IpfsConnector, name: string): IpfsConnector {
  return overrideConnector(ipfs, {
    pin: (pin, options) => ipfs.pin(pin, { ...options, name }),
    async putBlocks(blocks, options) {
      const roots: CID[] = []
      async function* withRootsNoted(): AsyncGenerator<Block, void, undefined> {
        for await (const block of blocks) {
          if (block.pin === true) roots.push(block.cid)
          yield block
        }
      }
      await ipfs.putBlocks(withRootsNoted(), options)
      // Kubo cannot name the pins of an upload. If the renaming loses such a pin, the upload fails too.
      for (const root of roots) await ipfs.pin(emptyPin(root), { signal: options?.signal, name, renames: true })
    }
  })
}
