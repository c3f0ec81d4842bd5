import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import type { PeerConfig } from '@ipfs-cluster/config'

/** Configured and stored addresses of other peers, in the format of the peerstore file. */
export async function knownAddresses(loaded: PeerConfig): Promise<string> {
  return `${loaded.config.cluster.peerAddresses.join('\n')}\n${await storedAddresses(loaded).catch(() => '')}`
}

/** Content of the peerstore file; empty if it does not exist. */
export async function storedAddresses({ config, directory }: PeerConfig): Promise<string> {
  try {
    return await readFile(resolve(directory.path, config.cluster.peerstoreFile || directory.peerstore), 'utf8')
  } catch (err) {
    if ((err as NodeJS.ErrnoException).code === 'ENOENT') return ''
    throw err
  }
}
