import { resolve } from 'node:path'
import { readPeerstore } from '@ipfs-cluster/config'
import type { PeerConfig } from '@ipfs-cluster/config'

/** Configured and stored addresses of other peers, in the format of the peerstore file. */
export async function knownAddresses(loaded: PeerConfig): Promise<string> {
  return `${loaded.config.cluster.peerAddresses.join('\n')}\n${await storedAddresses(loaded).catch(() => '')}`
}

/** Content of the peerstore file, as {@link readPeerstore} returns it. */
export function storedAddresses(
  { config, directory }: PeerConfig,
  onInvalid?: (error: Error) => void
): Promise<string> {
  return readPeerstore(resolve(directory.path, config.cluster.peerstoreFile || directory.peerstore), onInvalid)
}
