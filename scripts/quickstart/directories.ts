import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { MAX_PEERS } from './options.ts'

/** Directory of the peer with this index. */
export function peerDirectory(directory: string, index: number): string {
  return join(directory, peerName(index))
}

export function peerName(index: number): string {
  return `peer${index + 1}`
}

/** True if the directory has a peer. */
export function hasPeer(directory: string): boolean {
  return existsSync(join(directory, 'service.json'))
}

/** Names of the peers created by earlier runs. */
export function earlierPeers(directory: string): string[] {
  const indices = Array.from({ length: MAX_PEERS }, (_, index) => index)
  return indices.filter((index) => hasPeer(peerDirectory(directory, index))).map(peerName)
}

/** Secret of the cluster created by earlier runs. */
export function earlierSecret(directory: string): string | undefined {
  const [name] = earlierPeers(directory)
  if (name === undefined) return undefined
  const path = join(directory, name, 'service.json')
  try {
    const { cluster } = JSON.parse(readFileSync(path, 'utf8')) as { cluster: { secret: string } }
    return cluster.secret
  } catch (err) {
    throw new Error(`cannot read ${path}. Repair the file, or delete ${directory} to start over.`, { cause: err })
  }
}
