import { beforeAll, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { needs, pathOf } from '../../../scripts/jest/needs.ts'
import { root } from '../../../scripts/lib/project.ts'
import { BUILD_TIMEOUT, buildKuboImage, IMAGE, prepareClusterImage } from '../../../scripts/lib/test-images.ts'
import { Compose } from '../../harness/compose.ts'
import { Containers } from '../../harness/containers.ts'
import { until } from '../../harness/until.ts'

const PEERS = ['cluster0', 'cluster1', 'cluster2']

needs('podman', 'kubo', 'curl').describe('three peers with Kubo', () => {
  let kubo: string

  beforeAll(async () => {
    await prepareClusterImage()
    kubo = await buildKuboImage(pathOf('kubo'))
  }, BUILD_TIMEOUT)

  it('run from a compose file written for the Go release', async () => {
    await using containers = await Containers.open()
    const directory = containers.makeDirectory('installation')
    for (const [index, name] of PEERS.entries()) {
      for (const mount of [name, `ipfs${index}`]) mkdirSync(join(directory, 'compose', mount), { recursive: true })
    }
    const file = join(directory, 'docker-compose.yml')
    // JSON is YAML as well.
    writeFileSync(file, JSON.stringify(installation(IMAGE, kubo)))
    await work(containers, file, {})
  })

  it('run from compose.yaml', async () => {
    await using containers = await Containers.open()
    await work(containers, join(root, 'compose.yaml'), { IPFS_CLUSTER_IMAGE: IMAGE, KUBO_IMAGE: kubo })
  })
})

needs('podman', 'curl').describe('three peers with embedded IPFS nodes', () => {
  beforeAll(prepareClusterImage, BUILD_TIMEOUT)

  const file = join(root, 'deploy/docker/compose.embedded.yaml')

  it('run from a compose file', async () => {
    await using containers = await Containers.open()
    await work(containers, file, { IPFS_CLUSTER_IMAGE: IMAGE }, 401)
  })

  it('are not started without a secret', async () => {
    await using containers = await Containers.open()
    const { code, stderr } = await containers.exec('podman-compose', [`--file=${file}`, 'up'])
    expect(code).not.toBe(0)
    expect(stderr).toContain('CLUSTER_SECRET')
  })
})

/**
 * The peers see each other, hold what is added, and stop at once.
 *
 * @param status - the response of the published port to a request without credentials
 */
async function work(containers: Containers, file: string, env: Record<string, string>, status = 200): Promise<void> {
  const secret = randomBytes(32).toString('hex')
  await using compose = await Compose.up(containers, file, { ...env, CLUSTER_SECRET: secret })
  const peers = await Promise.all(PEERS.map(async (name) => compose.container(name)))
  const [first] = peers
  if (first === undefined) throw new Error('there is no peer')
  const ctlInContainer = async (...args: string[]): Promise<string> => first.exec('ipfs-cluster-ctl', ...args)
  await Promise.all(peers.map(async (peer) => peer.ready()))
  await until(async () => (await ctlInContainer('peers', 'ls')).split('Sees 2 other peers').length === 4)

  const added = await ctlInContainer('add', '--quieter', '/etc/os-release')
  await until(async () => (await ctlInContainer('status', added.trim())).split(' PINNED ').length === 4)
  // The port that is published on this machine.
  const request = ['-sS', '-o', '/dev/null', '-w', '%{http_code}', 'http://127.0.0.1:9094/id']
  expect(Number(await containers.check('curl', request))).toBe(status)

  for (const peer of peers) {
    const { code, seconds } = await peer.stop()
    expect({ code, ...(code !== 0 && { log: await peer.log() }) }).toEqual({ code: 0 })
    expect(seconds).toBeLessThan(2)
  }
}

/** What the Go release is run with, as published, but for the names of the images. */
function installation(image: string, kubo: string): object {
  const services = PEERS.flatMap((name, index) => [
    [`ipfs${index}`, { container_name: `ipfs${index}`, image: kubo, volumes: [`./compose/ipfs${index}:/data/ipfs`] }],
    [
      name,
      {
        container_name: name,
        image,
        depends_on: [`ipfs${index}`],
        environment: {
          CLUSTER_PEERNAME: name,
          CLUSTER_SECRET: '${CLUSTER_SECRET}',
          CLUSTER_IPFSHTTP_NODEMULTIADDRESS: `/dns4/ipfs${index}/tcp/5001`,
          CLUSTER_CRDT_TRUSTEDPEERS: '*',
          CLUSTER_MONITORPINGINTERVAL: '2s',
          ...(index === 0 && { CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: '/ip4/0.0.0.0/tcp/9094' })
        },
        ...(index === 0 && { ports: ['127.0.0.1:9094:9094'] }),
        volumes: [`./compose/${name}:/data/ipfs-cluster`]
      }
    ]
  ])
  return { version: '3.4', services: Object.fromEntries(services) as object }
}
