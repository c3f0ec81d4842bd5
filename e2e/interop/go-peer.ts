import { spawn, spawnSync } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { until } from '@ipfs-cluster/testing/until'
import { freePorts } from '../harness/ports.ts'
import { pathOf } from '../../scripts/jest/needs.ts'

/** A running peer of the Go release. Its IPFS node is not there. */
export interface GoPeer {
  readonly id: string
  /** Where other peers connect. */
  readonly address: string
  /** Where its REST API is. */
  readonly rest: string
  stop(): Promise<void>
}

/** Starts a peer of the Go release, on this machine only, and waits until its REST API answers. */
export async function startGoPeer(secret: Uint8Array, args: readonly string[] = []): Promise<GoPeer> {
  const directory = await temporaryDirectory()
  const [swarm, api, pinning, proxy, ipfs] = await freePorts(5)
  const env = {
    ...process.env,
    IPFS_CLUSTER_PATH: directory,
    CLUSTER_SECRET: Buffer.from(secret).toString('hex'),
    CLUSTER_LISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${swarm}`,
    CLUSTER_MDNSINTERVAL: '0s',
    CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${api}`,
    CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${pinning}`,
    CLUSTER_IPFSPROXY_LISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${proxy}`,
    CLUSTER_IPFSPROXY_NODEMULTIADDRESS: `/ip4/127.0.0.1/tcp/${ipfs}`,
    CLUSTER_IPFSHTTP_NODEMULTIADDRESS: `/ip4/127.0.0.1/tcp/${ipfs}`
  }
  const program = join(pathOf('go-release'), 'ipfs-cluster-service')
  spawnSync(program, ['init'], { env })
  const child = spawn(program, ['daemon', ...args], { env, stdio: 'ignore' })
  const { id } = JSON.parse(await readFile(join(directory, 'identity.json'), 'utf8')) as { id: string }
  const rest = `http://127.0.0.1:${api}`
  await until('the Go peer answers', () =>
    fetch(`${rest}/version`).then(
      ({ ok }) => ok,
      () => false
    )
  )
  return { id, address: `/ip4/127.0.0.1/tcp/${swarm}/p2p/${id}`, rest, stop: () => kill(child, directory) }
}

async function kill(child: ChildProcess, directory: string): Promise<void> {
  child.kill('SIGKILL')
  await once(child, 'exit')
  await removeDirectory(directory)
}
