import { BLOCKS, FIRST, hasAll, openStorage, settle, TIMES } from '@ipfs-cluster/testing/ipfs-node/bucket/support'
import type { Opened } from '@ipfs-cluster/testing/ipfs-node/bucket/support'
import { after, collect } from '@ipfs-cluster/testing/ipfs-node/support'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { randomUUID } from 'node:crypto'
import dns from 'node:dns'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import {
  CreateBucketCommand,
  DeleteObjectCommand,
  ListObjectsV2Command,
  ListObjectVersionsCommand,
  PutObjectCommand,
  PutObjectLockConfigurationCommand
} from '@aws-sdk/client-s3'
import type { BucketStorageInit } from '../../packages/ipfs-node/src/bucket/bucket-storage.ts'
import type { S3Init } from '../../packages/ipfs-node/src/bucket/interface.ts'
import { S3Bucket } from '../../packages/ipfs-node/src/bucket/s3-bucket.ts'
import { needs } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { freePorts } from '../harness/ports.ts'
import { Garage, Minio, S3_DOMAIN } from '../harness/s3.ts'
import type { S3Service } from '../harness/s3.ts'
import { until } from '../harness/until.ts'

/** Milliseconds between two renewals of the lease. */
const RENEWAL = 100
const environment = process.env
let service: S3Service
/** Bucket and prefix of the current test. */
let Bucket: string
let prefix: string
let warnings: string[]

function connect(init: Partial<S3Init> = {}): S3Bucket {
  const { endpoint, region } = service
  const bucket = new S3Bucket({ bucket: Bucket, prefix, endpoint, region, ...init }, (line) => warnings.push(line))
  after(async () => bucket.close())
  return bucket
}

function open(path?: string, init: Partial<BucketStorageInit> = {}): Promise<Opened> {
  return openStorage(connect(), path, { times: { ...TIMES, retry: RENEWAL }, ...init })
}

/** A running node with one object for each of the blocks. */
async function filled(init?: Partial<BucketStorageInit>): Promise<Opened> {
  const node = await open(undefined, init)
  for (const { key, bytes } of BLOCKS) {
    await node.store.put(key, bytes)
    await until(async () => node.storage.backlog === 0)
  }
  return node
}

async function removeAll(node: Opened): Promise<void> {
  await node.store.remove(await collect(node.store.entries()))
  await settle(node)
}

async function leaseId(): Promise<string | undefined> {
  return String(await connect().get('owner', { length: 256 })).split(' ')[2]
}

/** The name of each version and delete marker below the prefix. */
async function stored(): Promise<string[]> {
  const query = { Bucket, Prefix: `${prefix}/` }
  const entries =
    service instanceof Garage
      ? ((await service.client.send(new ListObjectsV2Command(query))).Contents ?? [])
      : await service.client
          .send(new ListObjectVersionsCommand(query))
          .then(({ Versions = [], DeleteMarkers = [] }) => [...Versions, ...DeleteMarkers])
  return entries.map(({ Key = '' }) => Key.slice(query.Prefix.length)).sort()
}

async function untilStored(names: readonly string[]): Promise<void> {
  await until(async () => String(await stored()) === String(names.toSorted()), 30_000).catch(async () => {
    expect(await stored()).toEqual(names.toSorted())
  })
}

/** Waits for requests that match a pattern. */
async function untilRequests(pattern: RegExp, count: number): Promise<void> {
  let seen = 0
  service.onRequest = (request) => {
    if (pattern.test(request)) seen++
  }
  await until(async () => seen >= count)
}

async function write(name: string, Body: Uint8Array | string): Promise<void> {
  await service.client.send(new PutObjectCommand({ Bucket, Key: `${prefix}/${name}`, Body }))
}

async function hide(name: string): Promise<void> {
  await service.client.send(new DeleteObjectCommand({ Bucket, Key: `${prefix}/${name}` }))
}

/** Resolves every hostname to this machine. @returns the endpoint with the given host */
function endpointAt(host: string): string {
  const { lookup } = dns
  const toLoopback = (_: string, ...rest: unknown[]): void => Reflect.apply(lookup, dns, ['127.0.0.1', ...rest])
  if (!jest.isMockFunction(lookup)) jest.spyOn(dns, 'lookup').mockImplementation(toLoopback)
  return service.endpoint.replace('127.0.0.1', host)
}

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  after(async () => server.close().closeAllConnections())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

/** Declares the tests that every service passes. */
function testService(start: () => Promise<S3Service>): void {
  beforeAll(async () => {
    service = await start()
  })
  afterAll(() => service[Symbol.asyncDispose]())
  beforeEach(() => {
    Bucket = 'blocks'
    prefix = `cluster/${randomUUID()}`
    warnings = []
    process.env = { ...environment, AWS_ACCESS_KEY_ID: service.keyId, AWS_SECRET_ACCESS_KEY: service.secret }
  })
  afterEach(() => {
    process.env = environment
    service.fault = undefined
    service.denied = undefined
    service.onRequest = undefined
    jest.restoreAllMocks()
  })

  it('keeps one version of the lease, and frees the space of merged and removed blocks', async () => {
    const node = await filled()
    await settle(node)
    await untilRequests(/^PUT .*owner/, 3)
    await untilStored(await collect(connect().list()))
    expect(await hasAll(node)).toBe(true)
    await removeAll(node)
    await untilStored(['format', 'owner'])
    expect([warnings, node.storage.fault]).toEqual([[], undefined])
  })

  it('restores the blocks after the loss of the disk, but not the removed ones', async () => {
    const first = await filled()
    await first.store.remove([{ multihash: FIRST.key, location: first.store.locate(FIRST.key)! }])
    await settle(first)
    await first.close()
    const node = await open(undefined, { takeOver: await leaseId() })
    expect([await hasAll(node, BLOCKS.slice(1)), await node.store.has(FIRST.key)]).toEqual([true, false])
    await removeAll(node)
    await untilStored(['format', 'owner'])
  })

  it.each([
    ['a hostname', S3_DOMAIN, '', undefined],
    ['a hostname that rejects the path style', S3_DOMAIN, '/', 'virtual-only'],
    ['a hostname that includes the bucket', `blocks.${S3_DOMAIN}`, '', 'virtual-only'],
    ['a hostname that only resembles the bucket', 'blocks.other.test', '', undefined],
    ['a path that includes the bucket', '127.0.0.1', '/blocks/', undefined]
  ] as const)('finds the bucket at %s', async (_, host, path, fault) => {
    service.fault = fault
    const bucket = connect({ endpoint: endpointAt(host) + path })
    await bucket.put('name', Buffer.from('content'))
    expect(await stored()).toEqual(['name'])
    expect(await collect(bucket.list())).toEqual(['name'])
    expect(String(await bucket.get('name', { offset: 3, length: 4 }))).toBe('tent')
  })

  it('detects the addressing style after a start during an outage', async () => {
    const bucket = connect({ endpoint: endpointAt(S3_DOMAIN) })
    service.fault = 'down'
    await expect(collect(bucket.list())).rejects.toMatchObject({ fault: 'unavailable' })
    service.fault = 'virtual-only'
    expect(await collect(bucket.list())).toEqual([])
  })

  it('names the cause of a failed first start', async () => {
    const start = (init: Partial<S3Init>): Promise<Opened> => openStorage(connect(init))
    // With the virtual-hosted style, this host responds with the list of all buckets.
    const unrelated = endpointAt('other.test')
    await expect(start({ endpoint: unrelated, bucket: 'absent' })).rejects.toThrow('Create the bucket')
    await expect(start({ endpoint: `${unrelated}/blocks`, bucket: 'absent' })).rejects.toThrow('is the S3 API')
    const endpoint = await serve((_, response) => response.end('<html><body>Console</body></html>'))
    await expect(start({ endpoint })).rejects.toThrow('is the S3 API')
    service.fault = 'virtual-only'
    await expect(start({})).rejects.toThrow('requires virtual-hosted-style requests')
    process.env['AWS_SECRET_ACCESS_KEY'] = 'wrong'
    await expect(start({ endpoint: endpointAt(S3_DOMAIN) })).rejects.toThrow(/denied .*Check the credentials/)
  })
}

needs('garage').describe('Garage', () => {
  testService(() => Garage.start())

  it('names a wrong region', async () => {
    await expect(openStorage(connect({ region: 'other' }))).rejects.toThrow('Set ipfs_node.s3.region')
  })
})

needs('minio').describe('MinIO', () => {
  testService(() => Minio.start())
  const minio = (): Minio => service as Minio

  async function useNewBucket(name: string, ObjectLockEnabledForBucket = false): Promise<void> {
    Bucket = name
    await service.client.send(new CreateBucketCommand({ Bucket, ObjectLockEnabledForBucket }))
  }

  it('finds a bucket with dots in its name', async () => {
    await useNewBucket('my.blocks')
    service.fault = 'virtual-only'
    await connect({ endpoint: endpointAt(S3_DOMAIN) }).put('name', Buffer.from('content'))
    expect(await stored()).toEqual(['name'])
  })

  it('keeps the lease if a service reports versions, but ignores them in a deletion', async () => {
    const objects = new Set(['/blocks/node/owner'])
    const endpoint = await serve(({ method, url = '' }, response) => {
      const { pathname, searchParams } = new URL(url, 'http://s3')
      if (method === 'PUT') objects.add(pathname)
      if (method === 'DELETE') objects.delete(pathname)
      if (searchParams.has('list-type')) response.end('<ListBucketResult></ListBucketResult>')
      else
        response.writeHead(method === 'HEAD' && !objects.has(pathname) ? 404 : 200, { 'x-amz-version-id': '1' }).end()
    })
    const bucket = connect({ endpoint, prefix: 'node' })
    await bucket.get('owner', { length: 1 })
    for (const record of ['first', 'second']) {
      await bucket.put('owner', Buffer.from(record))
      expect(objects.size).toBe(1)
    }
  })

  it('frees all space when versioning is enabled and then suspended', async () => {
    await useNewBucket('changing')
    const init = { times: { ...TIMES, retry: RENEWAL, prune: RENEWAL } }
    let node = await filled(init)
    for (const status of ['Enabled', 'Suspended'] as const) {
      await minio().setVersioning(Bucket, status)
      await untilRequests(/^PUT .*owner/, 3)
      // The new process has not seen a version yet when it deletes.
      await node.close()
      node = await open(node.repo.path, init)
      await removeAll(node)
      await untilStored(['format', 'owner'])
      for (const { key, bytes } of BLOCKS) await node.store.put(key, bytes)
      await until(async () => node.storage.backlog === 0)
    }
    await removeAll(node)
    await untilStored(['format', 'owner'])
    expect(warnings).toEqual([])
  })

  it('deletes all versions of an object, also below a delete marker', async () => {
    for (const name of ['name', 'name2']) await write(name, 'first')
    await hide('name')
    await write('name', 'second')
    await connect().delete('name')
    expect(await stored()).toEqual(['name2'])
  })

  it('deletes the versions that a crash leaves, but none that is foreign or may be the only copy', async () => {
    const first = await filled()
    await first.close()
    const bucket = connect()
    const names = await collect(bucket.list())
    const [repeated = '', deleted = '', overwritten = ''] = names.filter((name) => name.endsWith('.car'))
    for (const name of [repeated, 'owner', 'owner']) await write(name, (await bucket.get(name, { length: 1 << 20 }))!)
    await hide(`00000099-1-${'0'.repeat(32)}.car`)
    await hide(deleted)
    await write(overwritten, 'garbage')
    const foreign = ['notes', 'notes', 'nested/owner', 'nested/owner']
    for (const name of foreign) await write(name, 'text')
    await open(first.repo.path)
    await untilStored([...names, deleted, overwritten, ...foreign])
    expect(warnings).toEqual([expect.stringContaining('may be the only copy')])
  })

  it('deletes no version in the prefix of another node', async () => {
    const node = await filled({ times: { ...TIMES, retry: RENEWAL, prune: RENEWAL } })
    const record = `other repo ${randomUUID()} 1\n`
    await until(async () => {
      await write('owner', record)
      return node.storage.fault === 'conflict'
    })
    await untilRequests(/versions=/, 2)
    await write('owner', record)
    const before = await stored()
    await untilRequests(/versions=/, 3)
    expect(await stored()).toEqual(before)
  })

  it('frees the space without the permission to list versions', async () => {
    // MinIO includes that permission in s3:ListBucket.
    service.denied = /versions=/
    const node = await filled()
    const name = (await collect(connect().list())).find((each) => each.endsWith('.car')) ?? ''
    await write(name, 'a second version')
    await removeAll(node)
    await untilStored(['format', 'owner'])
    expect(warnings).toEqual([expect.stringContaining('Allow s3:ListBucketVersions')])
  })

  it('logs a warning in a peer that cannot delete versions', async () => {
    await using cluster = new TestCluster()
    const env = {
      ...(await minio().credentialsWithout('s3:DeleteObjectVersion')),
      CLUSTER_IPFSNODE_S3_ENDPOINT: service.endpoint,
      CLUSTER_IPFSNODE_S3_BUCKET: Bucket,
      CLUSTER_IPFSNODE_S3_PREFIX: prefix
    }
    const peer = await cluster.add(OUR_BINS, { ipfsPort: undefined, env })
    await peer.daemon.waitFor(/WARN.* versioned bucket.*\(AccessDenied\)/)
  })

  it('leaves the scrub of the bucket to the peer', async () => {
    const [metricsPort] = await freePorts(1)
    await using cluster = new TestCluster()
    const env = {
      CLUSTER_IPFSNODE_S3_ENDPOINT: service.endpoint,
      CLUSTER_IPFSNODE_S3_BUCKET: Bucket,
      CLUSTER_IPFSNODE_S3_PREFIX: prefix,
      ...(await minio().credentialsWithout('s3:DeleteObjectVersion')),
      CLUSTER_REPAIR_SCRUBINTERVAL: '1s',
      CLUSTER_METRICS_ENABLESTATS: 'true',
      CLUSTER_METRICS_PROMETHEUSENDPOINT: `/ip4/127.0.0.1/tcp/${metricsPort}`
    }
    const peer = await cluster.add(OUR_BINS, { ipfsPort: undefined, env })
    const body = new FormData()
    body.append('file', new Blob(['scrubbed']), 'file')
    await (await fetch(`${peer.rest}/add`, { method: 'POST', body })).text()
    const metrics = async (): Promise<string> => (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text()
    await until(async () => /^ipfscluster_verified_blocks_total\{.*intact.*\} [1-9]/m.test(await metrics()))
  })

  describe.each(['a missing permission', 'Object Lock'])('if %s prevents the deletion of versions', (cause) => {
    it('warns, keeps working, and renews the lease only on request', async () => {
      if (cause === 'Object Lock') {
        await useNewBucket('locked', true)
        const Rule = { DefaultRetention: { Mode: 'COMPLIANCE', Days: 1 } } as const
        const ObjectLockConfiguration = { ObjectLockEnabled: 'Enabled', Rule } as const
        await service.client.send(new PutObjectLockConfigurationCommand({ Bucket, ObjectLockConfiguration }))
      } else {
        Object.assign(process.env, await minio().credentialsWithout('s3:DeleteObjectVersion'))
      }
      const node = await filled({ times: { ...TIMES, retry: 300 } })
      await removeAll(node)
      await untilRequests(/^GET .*owner/, 4)
      expect(await collect(connect().list())).toEqual(['format', 'owner'])
      expect((await stored()).filter((name) => name === 'owner')).toHaveLength(2)
      expect(warnings).toEqual([expect.stringMatching(/cannot delete old versions .* lifecycle rule/)])
      const takeOver = await leaseId()
      await expect(open(undefined, { takeOver, times: { retry: 2000 } })).rejects.toThrow('is in use by the node')
      expect(node.storage.fault).toBeUndefined()
    })
  })
})
