import { createIdentity, saveIdentity } from '@ipfs-cluster/config'
import { expect, it } from '@jest/globals'
import { createHash, randomBytes } from 'node:crypto'
import { readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { ListObjectVersionsCommand } from '@aws-sdk/client-s3'
import { needs } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { discardUnpinned } from '../harness/garbage.ts'
import { Garage, Minio } from '../harness/s3.ts'
import type { S3Service } from '../harness/s3.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { addBytes, call, failingChecks, identityOf } from '../harness/public-network.ts'
import { until } from '../harness/until.ts'

const MIB = 1 << 20
const TOTAL_MIB = Number(process.env['IPFS_CLUSTER_S3_MIB'] ?? 2048)
const TIMEOUT = 1_200_000

interface StoredFile {
  cid: string
  hash: string
}

function makePeer(cluster: TestCluster, service: S3Service, overrides: Record<string, string> = {}): Promise<Peer> {
  const env = {
    CLUSTER_LIMITS_STORAGE: '1TB',
    CLUSTER_IPFSNODE_S3_ENDPOINT: service.endpoint,
    CLUSTER_IPFSNODE_S3_REGION: service.region,
    CLUSTER_IPFSNODE_S3_BUCKET: 'blocks',
    CLUSTER_IPFSNODE_S3_PREFIX: 'cluster/node',
    CLUSTER_IPFSNODE_S3_CACHESIZE: '256MiB',
    AWS_ACCESS_KEY_ID: service.keyId,
    AWS_SECRET_ACCESS_KEY: service.secret,
    AWS_EC2_METADATA_DISABLED: 'true',
    ...overrides
  }
  return cluster.make(OUR_BINS, { ipfsPort: undefined, env })
}

/** Starts a peer on the prefix of a stopped node. */
async function takeOver(peer: Peer): Promise<void> {
  await expect(peer.start()).rejects.toThrow('ipfs_node.s3.take_over')
  peer.env['CLUSTER_IPFSNODE_S3_TAKEOVER'] = /take_over to ([\w-]+)/.exec(peer.daemon.stderr)?.[1] ?? ''
  await peer.start()
}

function hashOf(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}

async function add(peer: Peer, size: number): Promise<StoredFile> {
  const bytes = randomBytes(size)
  const body = new FormData()
  body.append('file', new Blob([bytes]))
  const { cid } = (await (await fetch(`${peer.rest}/add`, { method: 'POST', body })).json()) as { cid: string }
  return { cid, hash: hashOf(bytes) }
}

async function expectReadable(peer: Peer, files: readonly StoredFile[]): Promise<void> {
  for (const { cid, hash } of files) expect(hashOf(await call(peer.ipfsRpc, `cat?arg=${cid}&offline=true`))).toBe(hash)
}

async function pinCount(peer: Peer): Promise<number> {
  return Object.keys(JSON.parse(String(await call(peer.ipfsRpc, 'pin/ls?type=recursive'))).Keys ?? {}).length
}

async function untilHealth(peer: Peer, pattern: RegExp, timeout?: number): Promise<void> {
  await until(async () => pattern.test(await (await fetch(`${peer.rest}/health/checks`)).text()), timeout)
}

async function untilUploaded(peer: Peer): Promise<void> {
  await untilHealth(peer, /no S3 bucket is failing \(0 bytes not yet uploaded/, 60_000)
}

function sizeOf(directory: string): number {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .map((name) => statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0)
    .reduce((sum, size) => sum + size)
}

needs('garage', 'minio').describe('blocks in S3', () => {
  it('keeps the prefix when a new identity of the peer renews the key of the node', async () => {
    await using garage = await Garage.start()
    await using cluster = new TestCluster()
    const peer = await makePeer(cluster, garage)
    await peer.start()
    const file = await add(peer, MIB)
    await untilUploaded(peer)
    await peer.stop()
    await saveIdentity(join(peer.directory, 'peer/identity.json'), await createIdentity())
    await peer.start()
    expect(peer.daemon.stderr).toContain('replaced the node ID')
    await expectReadable(peer, [file])
  })

  it(
    `stores ${TOTAL_MIB} MiB with a cache of 256 MiB, and survives the loss of the disk`,
    async () => {
      await using garage = await Garage.start()
      await using cluster = new TestCluster({ intervals: 'default' })
      const peer = await makePeer(cluster, garage)
      await cluster.joinAll([peer])
      const repo = join(peer.directory, 'peer/ipfs')
      const files: StoredFile[] = []
      let peak = 0
      while (files.length * 16 < TOTAL_MIB) {
        files.push(await add(peer, 16 * MIB))
        peak = Math.max(peak, sizeOf(repo))
      }
      const addedAt = performance.now()
      await untilHealth(peer, /\([1-9]\d+ bytes not yet uploaded/)
      await untilUploaded(peer)
      console.log(
        `uploaded ${Math.round(performance.now() - addedAt)} ms after the last add; peak disk usage ${peak} bytes`
      )
      await expectReadable(peer, files)
      // A segment counts twice while it moves to the read cache.
      expect(Math.max(peak, sizeOf(repo))).toBeLessThan((256 + 40) * MIB)

      await peer.killWithNode()
      rmSync(repo, { recursive: true })
      await takeOver(peer)
      await expectReadable(peer, files)
      await peer.daemon.waitFor(/garbage collection resumes/, 120_000)
      expect(await pinCount(peer)).toBe(files.length)

      for (const { cid } of files.splice(1))
        await (await fetch(`${peer.rest}/pins/${cid}`, { method: 'DELETE' })).text()
      await until(async () => (await pinCount(peer)) === 1)
      await discardUnpinned([peer])
      // One segment, its manifest, the format number and the lease.
      await untilUploaded(peer)
      await until(async () => /Objects:\s+4\b/.test(garage.admin('bucket info blocks')))
      await expectReadable(peer, files)
    },
    TIMEOUT
  )

  it(
    'reports each fault of the bucket, and loses nothing',
    async () => {
      await using garage = await Garage.start()
      await using cluster = new TestCluster({ intervals: 'default' })
      const peer = await makePeer(cluster, garage)
      await cluster.joinAll([peer])
      garage.admin('bucket set-quotas blocks --max-size 100KB')
      const file = await add(peer, MIB)
      await untilHealth(peer, /the bucket of peer0 is full \([1-9]/)
      await expectReadable(peer, [file])
      garage.admin('bucket set-quotas blocks --max-size none')
      await untilUploaded(peer)

      await peer.killWithNode()
      garage.admin('bucket deny --read --write blocks --key test')
      await peer.start()
      await untilHealth(peer, /the bucket of peer0 denies access/)
      garage.admin('bucket allow --read --write blocks --key test')
      const faults = [
        ['corrupt', /peer0 has corrupt/],
        ['down', /peer0 is unavailable/],
        ['stalled', /peer0 is too slow/]
      ] as const
      for (const [fault, text] of faults) {
        garage.fault = fault
        await Promise.all(
          ['repo/gc', `cat?arg=${file.cid}&offline=true`].map((command) =>
            expect(call(peer.ipfsRpc, command)).rejects.toThrow(command)
          )
        )
        await untilHealth(peer, text)
        expect(await pinCount(peer)).toBe(1)
      }
      garage.fault = undefined
      await untilUploaded(peer)
      await discardUnpinned([peer])
      await expectReadable(peer, [file])
      for (const command of [['config', 'show'], ['doctor']])
        expect(JSON.stringify(await peer.service(command))).not.toContain(garage.secret)
      expect(peer.daemon.stderr + (await (await fetch(`${peer.rest}/config`)).text())).not.toContain(garage.secret)
    },
    TIMEOUT
  )

  it(
    'sends no request for absent blocks, and refuses a second node and wrong credentials',
    async () => {
      await using garage = await Garage.start()
      await using cluster = new TestCluster({ intervals: 'default' })
      await using outside = new TestCluster()
      const peer = await makePeer(cluster, garage, {
        AWS_ACCESS_KEY_ID: '',
        AWS_CONTAINER_CREDENTIALS_FULL_URI: `${garage.endpoint}/credentials`
      })
      await cluster.joinAll([peer])
      expect(await (await fetch(`${peer.rest}/monitor/metrics/tag:group`)).text()).toContain('s3-blocks')
      const { cid, hash } = await add(peer, MIB)
      await expect((await makePeer(outside, garage)).start()).rejects.toThrow('is in use by the node')
      await expect((await makePeer(outside, garage, { AWS_SECRET_ACCESS_KEY: 'wrong' })).start()).rejects.toThrow(
        'denied'
      )

      const { ipfsRpc } = await outside.add(OUR_BINS, { ipfsPort: undefined })
      const absent = await Promise.all(Array.from({ length: 50 }, () => addBytes(ipfsRpc, randomBytes(100))))
      for (const each of absent) await call(ipfsRpc, `pin/rm?arg=${each}`)
      await call(ipfsRpc, 'repo/gc')
      await call(ipfsRpc, `swarm/connect?arg=${(await identityOf(peer.ipfsRpc)).Addresses?.[0]}`)
      expect(hashOf(await call(ipfsRpc, `cat?arg=${cid}`))).toBe(hash)
      await untilUploaded(peer)
      garage.requests.length = 0
      await Promise.all(
        absent.map((each) => expect(call(ipfsRpc, `block/get?arg=${each}&timeout=5s`)).rejects.toThrow('deadline'))
      )
      expect(garage.requests).toEqual([])
    },
    TIMEOUT
  )

  it(
    'reads from another peer during an outage, and neither releases nor moves a replica',
    async () => {
      await using garage = await Garage.start()
      await using cluster = new TestCluster()
      const env = { CLUSTER_REPAIR_AFTER: '1s' }
      const peer = await makePeer(cluster, garage, env)
      const other = await cluster.make(OUR_BINS, { ipfsPort: undefined, env })
      await cluster.joinAll([peer, other])
      const { cid, hash } = await add(peer, 8 * MIB)
      await untilHealth(peer, /\([1-9]\d+ bytes not yet uploaded/)
      await untilUploaded(peer)
      rmSync(join(peer.directory, 'peer/ipfs/object-cache/1'))
      garage.fault = 'down'
      await untilHealth(other, /peer0 is unavailable/)
      await other.ctl('pin', 'add', '--no-status', '--rmin', '1', '--rmax', '1', '--allocations', 'peer0', cid)
      const allocation = async (): Promise<string> => (await fetch(`${other.rest}/allocations/${cid}`)).text()
      const before = await allocation()
      for (const fault of ['down', 'stalled'] as const) {
        garage.fault = fault
        // The node waits more than 15 seconds for a stalled bucket, which leaves too little of the limit of `call`.
        const response = await fetch(`${peer.ipfsRpc}/cat?arg=${cid}`, {
          method: 'POST',
          signal: AbortSignal.timeout(40_000)
        })
        expect(hashOf(Buffer.from(await response.arrayBuffer()))).toBe(hash)
      }
      expect((await other.ctl('status', cid)).stdout).toMatch(/peer0 +: CLUSTER_ERROR: the S3 bucket/)
      expect(await allocation()).toBe(before)
      expect([await pinCount(peer), await pinCount(other)]).toEqual([1, 1])
      garage.fault = undefined
      await until(async () => (await pinCount(other)) === 0)
      await discardUnpinned(cluster.peers)
      await expectReadable(peer, [{ cid, hash }])
    },
    TIMEOUT
  )

  it.each(['Garage', 'MinIO'])(
    'keeps acknowledged content through SIGKILL during uploads, merges and deletions in %s',
    async (name) => {
      await using service = name === 'Garage' ? await Garage.start() : await Minio.start()
      await using cluster = new TestCluster({ intervals: 'default' })
      const peer = await makePeer(cluster, service, { CLUSTER_IPFSNODE_S3_CACHESIZE: '32MiB' })
      await cluster.joinAll([peer])
      const files: StoredFile[] = []
      const addWithGarbage = async (): Promise<void> => {
        const bytes = randomBytes(MIB)
        const garbage = randomBytes(MIB)
        files.push({ cid: await addBytes(peer.ipfsRpc, bytes), hash: hashOf(bytes) })
        await call(peer.ipfsRpc, `pin/rm?arg=${await addBytes(peer.ipfsRpc, garbage)}`)
      }
      for (const step of [/^PUT .*\.car/, /^PUT .*\.idx/, /^GET .*\.car/, /^DELETE .*\.idx/, /^DELETE .*\.car/]) {
        let killed: Promise<unknown> | undefined
        service.onRequest = (request) => {
          if (step.test(request)) killed ??= peer.killWithNode()
        }
        await until(async () => {
          await Promise.allSettled([addWithGarbage(), addWithGarbage(), call(peer.ipfsRpc, 'repo/gc')])
          return killed !== undefined
        })
        await killed
        await peer.start()
      }
      await discardUnpinned([peer])
      await expectReadable(peer, files)
      await untilUploaded(peer)
      if (service instanceof Minio) {
        await until(async () => {
          const listing = await service.client.send(new ListObjectVersionsCommand({ Bucket: 'blocks' }))
          return listing.DeleteMarkers === undefined && listing.Versions?.every(({ IsLatest }) => IsLatest) === true
        })
      }
      await peer.killWithNode()

      // This peer has an unrelated pinset, so it must keep everything that it finds in the bucket.
      await using outside = new TestCluster()
      const successor = await makePeer(outside, service)
      await takeOver(successor)
      await add(successor, MIB)
      await untilUploaded(successor)
      expect(await failingChecks(successor)).toHaveProperty('gc')
      await expect(call(successor.ipfsRpc, 'repo/gc')).rejects.toThrow('pins may be missing')
      await expectReadable(successor, files)
    },
    TIMEOUT
  )

  it(
    'repairs corrupt blocks from another peer with verify',
    async () => {
      await using garage = await Garage.start()
      await using cluster = new TestCluster({ intervals: 'default' })
      const peer = await makePeer(cluster, garage)
      await cluster.joinAll([peer, await cluster.make(OUR_BINS, { ipfsPort: undefined })])
      const file = await add(peer, MIB)
      await untilHealth(peer, /\([1-9]\d+ bytes not yet uploaded/)
      await untilUploaded(peer)
      rmSync(join(peer.directory, 'peer/ipfs/object-cache/1'))
      garage.fault = 'corrupt'
      await expect(call(peer.ipfsRpc, `cat?arg=${file.cid}&offline=true`)).rejects.toThrow('corrupt')
      await peer.ctl('verify', file.cid)
      await expectReadable(peer, [file])
    },
    TIMEOUT
  )
})
