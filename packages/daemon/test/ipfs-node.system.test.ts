import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { RecordingLog } from '@ipfs-cluster/testing/daemon/recording-log'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { peerDirectory } from '@ipfs-cluster/config'
import { IpfsNodeProcess, ipfsNodeProcess } from '../src/ipfs-node.ts'

const NO_NETWORK = {
  s3: { bucket: '', prefix: '', endpoint: '', region: '', takeOver: '', cacheSize: 1 << 30 },
  gateway: {
    serve: 'auto' as const,
    hosts: {},
    subdomainHosts: [],
    trustlessOnly: false,
    crossOrigin: false,
    allowedHosts: []
  },
  refusePublicNodes: true,
  uploadRate: 0,
  downloadRate: 0,
  announceMultiaddress: [],
  bootstrap: [],
  routers: [],
  announceStrategy: 'none'
}

/** Prints its addresses, and stops when its standard input ends; with an argument, exits with that status. */
const NODE = `
  process.stdout.write(JSON.stringify({ ready: true, id: 'node' + process.pid, api: '/ip4/127.0.0.1/tcp/1' }) + '\\n')
  process.stderr.write('2026-01-01T00:00:00.000Z ipfs-node hello ' + 'x'.repeat(9000) + '\\n')
  if (process.argv[2] !== undefined) process.exit(Number(process.argv[2]))
  process.stdin.resume().on('end', () => process.exit(0))
`
/** Requests three blocks, and logs the replies. */
const READING = `
  process.on('message', ({ id, output, error }) => process.stderr.write('block ' + id + ': ' + (error ?? output) + '\\n'))
  for (const [id, cid] of ['there', 'gone', 'broken'].entries()) process.send({ id, name: 'rebuildBlock', input: { cid, indexShard: 'index' } })
  process.stdout.write(JSON.stringify({ id: 'node', api: '/ip4/127.0.0.1/tcp/1' }) + '\\n')
  process.stdin.resume().on('end', () => process.exit(0))
`
const STUBBORN = `
  process.stdin.resume()
  setInterval(() => {}, 1000)
  console.log('{ "id": "node", "api": "/ip4/127.0.0.1/tcp/1" }')
`
const REFUSING = `
  process.stderr.write('/ip4/127.0.0.1/tcp/5001: address in use')
  process.exit(1)
`

let directory: string
let log: RecordingLog

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'ipfs-node-process-'))
  log = new RecordingLog()
})

afterEach(() => rm(directory, { recursive: true }))

async function nodeProcess(
  source: string,
  args: string[] = [],
  explainFailure?: () => string | undefined
): Promise<IpfsNodeProcess> {
  const program = join(directory, 'node.cjs')
  await writeFile(program, source)
  const restartDelay = { initial: 1, max: 20 }
  return new IpfsNodeProcess(
    { logger: log },
    { args: [program, ...args], env: process.env, restartDelay, stopTimeout: 100, startTimeout: 200, explainFailure }
  )
}

describe('the process of the embedded IPFS node', () => {
  it('logs its address and output, with truncated lines', async () => {
    const node = await nodeProcess(NODE)
    await node.start()
    await log.logged(/^embedded IPFS node node\d+ listening at \/ip4\/127\.0\.0\.1\/tcp\/1$/)
    const line = await log.logged(/^hello x+$/)
    expect(line.length).toBeLessThan(4096)
    await node.stop()
    expect(node.pid).toBeUndefined()
  })

  it('has blocks rebuilt by the peer', async () => {
    const node = await nodeProcess(READING)
    node.serve({
      evictTrash: () => false,
      settledPins: () => [],
      pinScopes: () => [],
      fetchBlock: () => undefined,
      resolveAlias: () => undefined,
      ipnsRecord: () => undefined,
      rebuildBlock: async ({ cid, indexShard }) => {
        if (cid === 'broken') throw new Error('too many shards are lost')
        return cid === 'there' ? Uint8Array.of(1, 2, indexShard.length) : undefined
      }
    })
    await node.start()
    for (const line of ['block 0: 1,2,5', 'block 1: undefined', 'block 2: too many shards are lost']) {
      await log.logged(new RegExp(`^${line}$`))
    }
    await node.stop()
  })

  it('is restarted when it ends, with a growing delay', async () => {
    const node = await nodeProcess(NODE, ['7'])
    await node.start()
    await log.logged(/exited \(status 7\); restarting it in \d+ ms$/, 4)
    await node.stop()
  })

  it('is restarted when it is killed', async () => {
    const node = await nodeProcess(NODE)
    await node.start()
    await log.logged(/listening/)
    process.kill(node.pid!, 'SIGKILL')
    await log.logged(/exited \(SIGKILL\)/)
    await log.logged(/listening/, 2)
    await node.stop()
  })

  it('is killed if it does not stop', async () => {
    const node = await nodeProcess(STUBBORN)
    await node.start()
    await log.logged(/listening/)
    const { pid } = node
    await node.stop()
    expect(() => process.kill(pid!, 0)).toThrow('ESRCH')
    await log.logged(/did not shut down in time/)
  })

  it('fails to start with the last log line of the node, after several attempts', async () => {
    const node = await nodeProcess(REFUSING)
    await expect(node.start()).rejects.toMatchObject({
      code: 'ERR_IPFS_NODE_START',
      message: 'the process exited (status 1): /ip4/127.0.0.1/tcp/5001: address in use'
    })
    expect(node.pid).toBeUndefined()
    await node.stop()
  })

  it('does not retry a failure that a retry cannot fix', async () => {
    const node = await nodeProcess(REFUSING, [], () => 'the port is in use by process 1 (x)')
    await expect(node.start()).rejects.toMatchObject({
      code: 'ERR_IPFS_NODE_START',
      message: 'the port is in use by process 1 (x)'
    })
    expect(log.messages.filter((line) => line.includes('restarting'))).toEqual([])
    await node.stop()
  })

  it('can be aborted while it starts', async () => {
    const node = await nodeProcess('process.stdin.resume()')
    const stopping = new AbortController()
    const starting = node.start(stopping)
    stopping.abort(new Error('stopped'))
    await expect(starting).rejects.toThrow('stopped')
    await node.stop()
  })

  it('names the process that uses its port', async () => {
    const server = createServer().listen(0, '127.0.0.1')
    await once(server, 'listening')
    const free = '/ip4/127.0.0.1/tcp/0'
    const taken = `/ip4/127.0.0.1/tcp/${(server.address() as AddressInfo).port}`
    const node = ipfsNodeProcess(
      {
        enabled: true,
        repo: 'ipfs',
        profile: 'offline',
        apiMultiaddress: free,
        gatewayMultiaddress: taken,
        swarmMultiaddress: [free],
        ...NO_NETWORK,
        gcWatermark: 90
      },
      { directory: peerDirectory(directory), env: process.env, limits: { storage: 0 }, authSecret: '', owner: 'peer' },
      { logger: log }
    )
    await expect(node.start()).rejects.toThrow(`${taken}: address in use by process ${process.pid} (`)
    server.close()
    await node.stop()
  })

  it('is not restarted with a repository of a newer format, and reports it once', async () => {
    const free = '/ip4/127.0.0.1/tcp/0'
    const addresses = { apiMultiaddress: free, gatewayMultiaddress: free, swarmMultiaddress: [free] }
    const create = (): IpfsNodeProcess =>
      ipfsNodeProcess(
        { enabled: true, repo: 'ipfs', profile: 'offline', ...addresses, ...NO_NETWORK, gcWatermark: 90 },
        {
          directory: peerDirectory(directory),
          env: process.env,
          limits: { storage: 0 },
          authSecret: '',
          owner: 'peer'
        },
        { logger: log }
      )
    const refusal = /unsupported format: \S+ has format 999, but version \S+ reads only up to format \d+\. Upgrade/
    const running = create()
    await running.start()
    await writeFile(join(directory, 'ipfs/format'), '999\n')
    process.kill(running.pid!, 'SIGKILL')
    expect(await log.logged(/stays down/)).toMatch(refusal)
    await expect(create().start()).rejects.toThrow(refusal)
    expect(log.messages.filter((line) => /restarting|format/.test(line))).toHaveLength(2)
    await running.stop()
  })

  it('gets the storage limit of the peer', async () => {
    const free = '/ip4/127.0.0.1/tcp/0'
    const addresses = { apiMultiaddress: free, gatewayMultiaddress: free, swarmMultiaddress: [free] }
    const node = ipfsNodeProcess(
      { enabled: true, repo: 'limited', profile: 'offline', ...addresses, ...NO_NETWORK, gcWatermark: 80 },
      {
        directory: peerDirectory(directory),
        env: process.env,
        limits: { storage: 1_234_567 },
        authSecret: '',
        owner: 'peer'
      },
      { logger: log }
    )
    try {
      await node.start()
      const port = (await readFile(join(directory, 'limited', 'api'), 'utf8')).split('/').at(-1)
      const response = await fetch(`http://127.0.0.1:${port}/api/v0/repo/stat`, { method: 'POST' })
      expect(await response.json()).toMatchObject({ StorageMax: 1_234_567 })
    } finally {
      await node.stop()
    }
  })

  it('can be stopped without having been started', async () => {
    await (await nodeProcess(NODE)).stop()
  })
})
