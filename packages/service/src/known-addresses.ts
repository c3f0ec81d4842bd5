import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import type { PeerConfig } from '@ipfs-cluster/config'

/** Configured and stored addresses of other peers, in the format of the peerstore file. */
export async function knownAddresses({ config, folder }: PeerConfig): Promise<string> {
  const { peerstoreFile, peerAddresses } = config.cluster
  const path = resolve(folder.path, peerstoreFile === '' ? folder.peerstore : peerstoreFile)
  const stored = await readFile(path, 'utf8').catch(() => '')
  return `${peerAddresses.join('\n')}\n${stored}`
}
