import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parsePeerId } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { ConfigError } from '../errors.ts'
import { fileFailure } from '../files.ts'

/**
 * Reads the file `revoked_peers`, in which fe4d6e92 listed the peers that it had revoked.
 *
 * @throws ConfigError if the file is unreadable or malformed, because the peer could then trust a revoked peer
 */
export async function loadRevokedPeers(directory: string): Promise<PeerId[]> {
  const path = join(directory, 'revoked_peers')
  const fault = { path: [], allowed: 'a readable file with one peer ID per line' }
  const text = await readFile(path, 'utf8').catch((cause: unknown) => {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return ''
    throw new ConfigError(fileFailure('read', path, cause), fault, { cause })
  })
  return text.split('\n').flatMap((line, index) => {
    const id = line.replace(/#.*/, '').trim()
    try {
      return id === '' ? [] : [parsePeerId(id)]
    } catch (cause) {
      throw new ConfigError(`line ${index + 1} of ${path} is not a peer ID`, fault, { cause })
    }
  })
}
