import { execFileSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { unpack } from '../../scripts/lib/tar.ts'
import type { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { FROZEN } from './frozen.ts'

/** Creates the first peers of a frozen cluster, on new ports, without starting them. */
export async function unpackPeers(
  cluster: TestCluster,
  release: string,
  consensus: string,
  count: number
): Promise<void> {
  using unpacked = temporaryDirectory()
  unpack(join(FROZEN, release, `${consensus}.tar.gz`), unpacked.path)
  for (let i = 0; i < count; i++) {
    const { directory } = await cluster.make(OUR_BINS, { ipfsPort: undefined })
    rmSync(join(directory, 'peer'), { recursive: true })
    execFileSync('cp', ['-a', join(unpacked.path, `peer${i}`), join(directory, 'peer')])
  }
}

export async function startPeers(cluster: TestCluster): Promise<void> {
  const [first, ...others] = cluster.peers
  await cluster.join(first!)
  await Promise.all(others.map((peer) => cluster.join(peer)))
}

/** @param token - a token, or the password of the administrator. @default no credentials */
export async function get(peer: Peer, path: string, token?: string): Promise<{ status: number; text: string }> {
  const authorization = token?.startsWith('ict_') === true ? `Bearer ${token}` : `Basic ${btoa(`admin:${token}`)}`
  const response = await fetch(peer.rest + path, { headers: token === undefined ? {} : { authorization } })
  return { status: response.status, text: await response.text() }
}
