import { mkdtemp, rm } from 'node:fs/promises'
import { once } from 'node:events'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { emptyPin } from '@ipfs-cluster/api'
import { ipfsHttp } from '@ipfs-cluster/core/ipfs'
import type { Block, IpfsConnector, IpfsHttpComponents, IpfsHttpInit } from '@ipfs-cluster/core/ipfs'
import { FreePorts } from '@ipfs-cluster/runtime/free-ports'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import type { ServerResponse } from 'node:http'
import { rawBlock } from '../../test-suites/ipfs-connector.ts'
import { FAKE_ID, FakeKubo, fail, json } from './fake-kubo.ts'

const { cid } = rawBlock('anything')
const text = cid.toString()
const pin = emptyPin(cid)
/** Timeout in milliseconds that must not expire, not even on a busy machine. */
const LONG_TIMEOUT = 2000

let node: FakeKubo
const connectors: IpfsConnector[] = []

beforeEach(async () => {
  node = await FakeKubo.start()
})

afterEach(async () => {
  for (const connector of connectors.splice(0)) await connector.stop?.()
  await node.stop()
})

function connect(init: IpfsHttpInit = {}, components: IpfsHttpComponents = {}): IpfsConnector {
  const connector = ipfsHttp({ nodeMultiaddress: node.multiaddress, ...init })(components)
  connectors.push(connector)
  return connector
}

const listPins = async (connector: IpfsConnector): Promise<string[]> => {
  const pins = await Array.fromAsync(connector.pins(['recursive']))
  return pins.flat().map((item) => item.cid)
}

/** Returns the error with which a promise rejects. */
const errorOf = async (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => 'no error',
    (err: unknown) => err
  )

describe('IpfsHttp', () => {
  it('sends the same requests as the Go release', async () => {
    const ipfs = connect()
    await ipfs.pin(pin)
    await ipfs.pinStatus({ cid, maxDepth: 0 })
    await ipfs.unpin(cid)
    await ipfs.repoStat()
    await ipfs.resolve('/ipns/a name (1)')
    await ipfs.pin({ ...pin, maxDepth: 1 })
    expect(node.calls).toEqual([
      `pin/ls?stream=true&arg=${text}&type=recursive`,
      `pin/add?arg=${text}&recursive=true&progress=true`,
      // The first pin finds out whether the node is a Kubo, whose blocks may need a flush.
      'id',
      `pin/ls?stream=true&arg=${text}&type=direct`,
      `pin/rm?arg=${text}`,
      'repo/stat?size-only=true',
      'resolve?arg=%2Fipns%2Fa+name+%281%29',
      `pin/ls?stream=true&arg=${text}&type=recursive`,
      `pin/add?arg=${text}&max-depth=1&recursive=true&progress=true`
    ])
  })

  it('skips content that is already pinned', async () => {
    node.pins.set(text, 'recursive')
    await connect().pin(pin)
    expect(node.calls.filter((call) => call.startsWith('pin/add'))).toEqual([])
  })

  it('connects to at most ten origins of a pin, and pins even if none can be reached', async () => {
    const origins = Array.from({ length: 12 }, (_, i) => `/ip4/127.0.0.${i}/tcp/9/p2p/${FAKE_ID}`)
    const { promise, resolve } = Promise.withResolvers<void>()
    let connects = 0
    node.on('swarm/connect', (_, response) => {
      fail(response, 'connect failure')
      if (++connects === 10) resolve()
    })
    node.on('pin/add', async (_, response) => {
      await promise
      json(response, { Pins: [text] })
    })
    await connect().pin({ ...pin, origins })
    expect(connects).toBe(10)
  })

  it('supports Unix sockets', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'ipfs-http-'))
    const path = join(directory, 'api')
    const other = await FakeKubo.start(path)
    try {
      const ipfs = connect({ nodeMultiaddress: `/unix${path}` })
      expect((await ipfs.id()).id).toBe(FAKE_ID)
      expect(await ipfs.swarmPeers()).toEqual([FAKE_ID])
    } finally {
      await other.stop()
      await rm(directory, { recursive: true, force: true })
    }
  })

  it('resolves host names', async () => {
    const ipfs = connect({ nodeMultiaddress: `/dns4/localhost/tcp/${node.port}` })
    expect((await ipfs.id()).id).toBe(FAKE_ID)
  })
})

describe('the address of the node', () => {
  it.each(['/ip4/127.0.0.1', '/ip4/127.0.0.1/udp/5001', '/ip4/127.0.0.1/tcp/443/https', 'http://127.0.0.1:5001', ''])(
    'must not be %p',
    (nodeMultiaddress) => {
      const create = (): unknown => ipfsHttp({ nodeMultiaddress })({})
      expect(create).toThrow(expect.objectContaining({ code: 'ERR_BAD_MULTIADDR' }))
      expect(create).toThrow(/^error parsing ipfs_node_multiaddress: /)
    }
  )
})

describe('an unreachable node', () => {
  /** Returns a port without a server. */
  const closedPort = async (): Promise<number> => {
    await using ports = new FreePorts()
    return await ports.tcp()
  }

  it('causes the errors of the Go release', async () => {
    const port = await closedPort()
    const ipfs = connect({ nodeMultiaddress: `/ip4/127.0.0.1/tcp/${port}` })
    const refused = `dial tcp 127.0.0.1:${port}: connect: connection refused`
    const api = `http://127.0.0.1:${port}/api/v0`
    expect(await errorOf(ipfs.id())).toMatchObject({
      code: 'ERR_IPFS_UNAVAILABLE',
      status: 500,
      message: `Post "${api}/id": ${refused}`
    })
    const paths: [Promise<unknown>, string][] = [
      [ipfs.pin(pin), `pin/ls?stream=true&arg=${text}&type=recursive`],
      [ipfs.unpin(cid), `pin/rm?arg=${text}`],
      [listPins(ipfs), 'pin/ls?stream=true&type=recursive'],
      [ipfs.resolve('/ipfs/bafkqaaa/x'), 'resolve?arg=%2Fipfs%2Fbafkqaaa%2Fx']
    ]
    for (const [call, path] of paths) {
      expect(await errorOf(call)).toMatchObject({ message: `Post "${api}/${path}": ${refused}` })
    }
    expect(await errorOf(ipfs.putBlocks([rawBlock('x')]))).toMatchObject({ code: 'ERR_IPFS_UNAVAILABLE' })
  })

  it('causes them with a Unix socket as well', async () => {
    const ipfs = connect({ nodeMultiaddress: '/unix/nowhere/api' })
    expect(await errorOf(ipfs.id())).toMatchObject({
      message: 'Post "http+unix://ipfs/api/v0/id": dial unix /nowhere/api: connect: no such file or directory'
    })
  })

  it('is polled until it is ready', async () => {
    const warnings: string[] = []
    const logger = {
      forComponent: () => ({ error() {}, info() {}, debug() {}, warn: (line: string) => warnings.push(line) })
    }
    let attempts = 0
    node.on('id', (_, response) => {
      if (++attempts < 4) fail(response, attempts < 3 ? 'starting' : 'nearly there')
      else json(response, { ID: FAKE_ID, Addresses: null })
    })
    await connect({}, { logger }).ready()
    expect(attempts).toBe(4)
    expect(warnings).toEqual(['waiting for the IPFS node: starting', 'waiting for the IPFS node: nearly there'])
  })

  it('is polled until the caller aborts or the connector is stopped', async () => {
    node.on('id', (_, response) => fail(response, 'never'))
    const ipfs = connect()
    const reason = new Error('aborted')
    const controller = new AbortController()
    const waiting = errorOf(ipfs.ready({ signal: controller.signal }))
    const stopped = errorOf(ipfs.ready())
    controller.abort(reason)
    expect(await waiting).toBe(reason)
    await ipfs.stop?.()
    expect(await stopped).toMatchObject({ code: 'ERR_IPFS_UNAVAILABLE' })
  })
})

describe('a faulty node', () => {
  const disconnect = (response: ServerResponse, part: string): void => {
    response.writeHead(200, { 'content-type': 'application/json' })
    response.write(part)
    setImmediate(() => response.destroy())
  }

  const behaviours: [string, (response: ServerResponse) => unknown, { code: string; message?: string }][] = [
    [
      'returns an error',
      (response) => fail(response, 'it is Tuesday'),
      {
        code: 'ERR_IPFS',
        message: expect.stringMatching(/^IPFS error \(.*\)\. Code: 500\. Message: it is Tuesday$/) as unknown as string
      }
    ],
    [
      'returns an error without JSON',
      (response) => response.writeHead(502).end('Bad Gateway'),
      {
        code: 'ERR_IPFS',
        message: expect.stringMatching(
          /^IPFS request failed \(is it running\?\) \(.*\)\. Code 502: Bad Gateway$/
        ) as unknown as string
      }
    ],
    ['returns HTML', (response) => response.end('<!DOCTYPE html><html>'), { code: 'ERR_IPFS' }],
    ['returns half a line', (response) => response.end('{"ID":"12D3Koo'), { code: 'ERR_IPFS' }],
    ['returns other JSON', (response) => json(response, { hello: 'world' }), { code: 'ERR_IPFS' }],
    [
      'disconnects during the response',
      (response) => disconnect(response, '{"Cid":"baf'),
      { code: 'ERR_IPFS_UNAVAILABLE' }
    ],
    ['disconnects before the response', (response) => response.destroy(), { code: 'ERR_IPFS_UNAVAILABLE' }],
    ['never responds', () => {}, { code: 'ERR_IPFS_TIMEOUT' }],
    ['stalls during the response', (response) => response.write('{"Cid":"baf'), { code: 'ERR_IPFS_TIMEOUT' }]
  ]
  const timeouts = { ipfsRequestTimeout: 300, pinTimeout: 300, unpinTimeout: 300, repogcTimeout: 300 }
  const calls: [string, string, (ipfs: IpfsConnector) => Promise<unknown>][] = [
    ['id', 'id', async (ipfs) => ipfs.id()],
    ['pin', 'pin/add', async (ipfs) => ipfs.pin(pin)],
    ['pin status', 'pin/ls', async (ipfs) => ipfs.pinStatus(pin)],
    ['list of pins', 'pin/ls', listPins],
    ['repository size', 'repo/stat', async (ipfs) => ipfs.repoStat()],
    ['path resolution', 'resolve', async (ipfs) => ipfs.resolve('/ipns/x')],
    ['storing blocks', 'dag/import', async (ipfs) => ipfs.putBlocks([rawBlock('x')])]
  ]

  describe.each(calls)('%s', (name, path, call) => {
    it.each(behaviours)('fails if the node %s', async (behaviour, respond, expected) => {
      // Objects without a pin are ignored.
      const isValid = name === 'list of pins' && behaviour === 'returns other JSON'
      let probes = path === 'dag/import' ? 1 : 0
      node.on(path, (_, response) =>
        probes-- > 0 ? fail(response, 'file argument is required', 400) : respond(response)
      )
      // Other responses may take longer on a busy machine.
      const init = expected.code === 'ERR_IPFS_TIMEOUT' ? timeouts : {}
      const error = await errorOf(call(connect(init)))
      if (isValid) expect(error).toBe('no error')
      else expect(error).toMatchObject(expected)
    })
  })

  it('must confirm a pin', async () => {
    node.on('pin/add', (_, response) => json(response, { Progress: 10 }))
    expect(await errorOf(connect().pin(pin))).toMatchObject({ code: 'ERR_IPFS' })
  })

  it('can return an error after the response has begun', async () => {
    node.on('pin/add', (_, response) => {
      response.writeHead(200, { trailer: 'X-Stream-Error' })
      response.write('{"Progress":10}\n')
      response.addTrailers({ 'X-Stream-Error': 'block was not found' })
      response.end()
    })
    const message = `IPFS error (pin/add?arg=${text}&recursive=true&progress=true). Code: 200. Message: block was not found`
    expect(await errorOf(connect().pin(pin))).toMatchObject({ code: 'ERR_IPFS', message })
  })

  it('must not return endless lines', async () => {
    node.on('pin/ls', (_, response) => response.end(`{"Cid":"${'x'.repeat(3 << 20)}`))
    expect(await errorOf(listPins(connect()))).toMatchObject({ code: 'ERR_IPFS' })
  })

  it('must not return invalid CIDs', async () => {
    node.on('pin/ls', (_, response) => json(response, { Cid: 'nonsense', Type: 'recursive' }))
    expect(await errorOf(listPins(connect()))).toMatchObject({
      code: 'ERR_IPFS',
      message: expect.stringContaining('nonsense') as unknown as string
    })
  })
})

describe('pinning', () => {
  it('continues while blocks arrive, and reports their number', async () => {
    node.on('pin/add', async (_, response) => {
      for (let i = 1; i <= 6; i++) {
        response.write(`{"Progress":${i}}\n`)
        await new Promise((resolve) => setTimeout(resolve, LONG_TIMEOUT / 4))
      }
      response.end(`{"Pins":["${text}"]}\n`)
    })
    const progress: number[] = []
    await connect({ pinTimeout: LONG_TIMEOUT }).pin(pin, { onProgress: (blocks) => progress.push(blocks) })
    expect(progress).toEqual([1, 2, 3, 4, 5, 6])
  })

  it('fails without new blocks, even if the node keeps sending', async () => {
    let timer: NodeJS.Timeout | undefined
    node.on('pin/add', (_, response) => {
      timer = setInterval(() => response.write('{"Progress":3}\n'), 20)
      response.on('close', () => clearInterval(timer))
    })
    const error = await errorOf(connect({ pinTimeout: 200 }).pin(pin))
    clearInterval(timer)
    expect(error).toMatchObject({
      code: 'ERR_IPFS_TIMEOUT',
      message: expect.stringContaining('pin_timeout') as unknown as string
    })
  })

  it('is cancelled on the node when the caller aborts', async () => {
    const closed = Promise.withResolvers<void>()
    const controller = new AbortController()
    node.on('pin/add', (_, response) => {
      response.on('close', () => closed.resolve())
      response.write('{"Progress":1}\n')
    })
    const reason = new Error('unpinned meanwhile')
    const onProgress = (): void => controller.abort(reason)
    expect(await errorOf(connect().pin(pin, { signal: controller.signal, onProgress }))).toBe(reason)
    await closed.promise
  })

  it('by update continues as a new pin after its timeout, for as long as that makes progress', async () => {
    const from = rawBlock('from').cid
    node.pins.set(from.toString(), 'recursive')
    node.on('pin/update', () => {})
    node.on('pin/add', async (_, response) => {
      for (let blocks = 1; blocks <= 6; blocks++) {
        response.write(JSON.stringify({ Progress: blocks }))
        await new Promise((resolve) => setTimeout(resolve, LONG_TIMEOUT / 4))
      }
      response.end(JSON.stringify({ Pins: [pin.cid.toString()] }))
    })
    const progress: number[] = []
    const onProgress = (blocks: number): void => void progress.push(blocks)
    await connect({ pinTimeout: LONG_TIMEOUT }).pin({ ...pin, pinUpdate: from }, { onProgress })
    expect(progress).toHaveLength(6)
  })

  it('by update adds the pin if the source is unpinned meanwhile', async () => {
    const from = rawBlock('from').cid
    node.pins.set(from.toString(), 'recursive')
    node.on('pin/update', (_, response) => fail(response, "'from' cid was not recursively pinned already"))
    await connect().pin({ ...pin, pinUpdate: from })
    expect(node.pins.get(pin.cid.toString())).toBe('recursive')
  })

  it('by update times out if no block arrives, and keeps the source', async () => {
    const from = rawBlock('from').cid
    node.pins.set(from.toString(), 'recursive')
    node.on('pin/update', () => {})
    node.on('pin/add', () => {})
    const error = await errorOf(connect({ pinTimeout: 50 }).pin({ ...pin, pinUpdate: from }))
    expect(error).toMatchObject({ code: 'ERR_IPFS_TIMEOUT' })
    expect([...node.pins.keys()]).toEqual([from.toString()])
  })

  it('triggers the informers', async () => {
    let triggers = 0
    const ipfs = connect({ informerTriggerInterval: 2 }, { triggerInformers: () => triggers++ })
    await ipfs.pin(pin)
    expect(triggers).toBe(1)
    await ipfs.putBlocks([rawBlock('x')])
    expect(triggers).toBe(1)
    await Array.fromAsync(ipfs.repoGc())
    expect(triggers).toBe(2)
  })
})

describe('unpinning', () => {
  it('can be disabled', async () => {
    const error = await errorOf(connect({ unpinDisable: true }).unpin(cid))
    expect(error).toMatchObject({
      code: 'ERR_UNPIN_DISABLED',
      message: 'ipfs unpinning is disallowed by configuration on this peer'
    })
    expect(node.calls).toEqual([])
  })

  it('fails with the error of the node', async () => {
    node.on('pin/rm', (_, response) => fail(response, 'pin: context canceled'))
    expect(await errorOf(connect().unpin(cid))).toMatchObject({ code: 'ERR_IPFS' })
  })
})

describe('a list of pins', () => {
  const many = Array.from({ length: 5000 }, (_, i) => rawBlock(`pin ${i}`).cid.toString())

  it.each<[string, string[]]>([
    ['lines', many.map((item) => `{"Cid":"${item}","Name":"a \\"{ name","Type":"recursive"}\n`)],
    ['objects without line ends', many.map((item) => `{ "Cid": "${item}", "Type": "recursive" }`)],
    ['the map of older nodes', [`{"Keys":{${many.map((item) => `"${item}":{"Type":"recursive"}`).join(',')}}}\n`]]
  ])('can consist of %s, split anywhere', async (_, parts) => {
    const answer = Buffer.from(parts.join(''))
    node.on('pin/ls', async (_request, response) => {
      let at = 0
      let size = 1
      while (at < answer.length) {
        response.write(answer.subarray(at, at + size))
        if (at % 5 === 0) await new Promise(setImmediate)
        at += size
        size = ((size * 7) % 9973) + 1
      }
      response.end()
    })
    expect(await listPins(connect())).toEqual(many)
  })

  it('can be empty', async () => {
    expect(await listPins(connect())).toEqual([])
    node.on('pin/ls', (_, response) => json(response, { Keys: {} }))
    expect(await listPins(connect())).toEqual([])
  })

  it('can contain indirect pins', async () => {
    node.on('pin/ls', (_, response) => json(response, { Cid: text, Type: `indirect through ${text}` }))
    expect(await connect().pinStatus(pin)).toBe('indirect')
  })

  it('can be searched for some CIDs, in few calls', async () => {
    const cids = Array.from({ length: 350 }, (_, i) => rawBlock(`pin ${i}`).cid.toString())
    const isHeld = (_: string, i: number): boolean => ![100, 101, 349].includes(i)
    for (const each of cids.filter(isHeld)) node.pins.set(each, 'recursive')
    expect(await connect().findPins('recursive', cids)).toEqual(new Set(cids.filter(isHeld)))
    expect(node.calls.length).toBeLessThan(12)
    expect(await connect().findPins('recursive', [])).toEqual(new Set())
    node.pins.clear()
    expect(await connect().findPins('recursive', cids)).toEqual(new Set())
  })

  it('can be searched if the node looks at the first CID only', async () => {
    const cids = [1, 2, 3].map((i) => rawBlock(`pin ${i}`).cid.toString())
    node.on('pin/ls', (_, response, query) => json(response, { Cid: query.get('arg'), Type: 'recursive' }))
    expect([...(await connect().findPins('recursive', cids))]).toEqual(cids)
    node.on('pin/ls', (_, response) => fail(response, 'pinner is closed'))
    await expect(connect().findPins('recursive', cids)).rejects.toThrow('pinner is closed')
  })

  it('is read no faster than the caller needs it, and cancelled when the caller stops', async () => {
    let written = 0
    const closed = Promise.withResolvers<void>()
    const line = `{"Cid":"${text}","Type":"recursive"}\n`.repeat(1000)
    node.on('pin/ls', async (_, response) => {
      response.on('close', () => closed.resolve())
      while (!response.destroyed && written < 500 << 20) {
        written += line.length
        if (!response.write(line)) await Promise.race([once(response, 'drain'), closed.promise])
      }
    })
    let count = 0
    for await (const pins of connect({ ipfsRequestTimeout: LONG_TIMEOUT }).pins(['recursive'])) {
      expect(pins.every(({ status }) => status === 'recursive')).toBe(true)
      // The timeout must not include the time of the caller.
      if (++count === 1) await new Promise((resolve) => setTimeout(resolve, LONG_TIMEOUT + 500))
      if (count === 10) break
    }
    await closed.promise
    expect(written).toBeLessThan(50 << 20)
  })
})

describe('storing blocks', () => {
  it('checks only once that the node supports dag/import', async () => {
    const ipfs = connect()
    await ipfs.putBlocks([rawBlock('1')])
    await ipfs.putBlocks([rawBlock('2')])
    expect(node.calls.filter((call) => call.startsWith('dag/import'))).toHaveLength(3)
    expect(node.blocks.size).toBe(2)
  })

  it('checks again after a failure', async () => {
    const ipfs = connect()
    await ipfs.putBlocks([rawBlock('1')])
    node.on('dag/import', undefined)
    expect(await errorOf(ipfs.putBlocks([rawBlock('2')]))).toMatchObject({ code: 'ERR_IPFS' })
    await ipfs.putBlocks([rawBlock('3')])
    expect(node.blocks.size).toBe(2)
  })

  it('fails if the node does not store all of them', async () => {
    node.on('dag/import', async (request, response) => {
      for await (const _ of request);
      json(response, { Stats: { BlockCount: 1, BlockBytesCount: 1 } })
    })
    expect(await errorOf(connect().putBlocks([rawBlock('1'), rawBlock('2')]))).toMatchObject({
      code: 'ERR_IPFS',
      message: expect.stringContaining('stored 1 blocks of 2') as unknown as string
    })
  })

  it('fails if the node cannot pin the roots', async () => {
    node.on('dag/import', async (request, response) => {
      for await (const _ of request);
      json(response, { Root: { PinErrorMsg: 'block is missing' } }, { Stats: { BlockCount: 1, BlockBytesCount: 1 } })
    })
    expect(await errorOf(connect().putBlocks([{ ...rawBlock('1'), pin: true }]))).toMatchObject({
      code: 'ERR_IPFS',
      message: expect.stringContaining('a stored block cannot be pinned: block is missing') as unknown as string
    })
  })

  it('has no timeout while the node pins a DAG that it can walk', async () => {
    let probes = 1
    const walked = Promise.withResolvers<void>()
    node.on('dag/stat', async (_, response) => {
      for (let step = 0; step < 6; step++) {
        response.write(JSON.stringify({ TotalSize: step }))
        await new Promise((resolve) => setTimeout(resolve, LONG_TIMEOUT / 4))
      }
      response.end()
      walked.resolve()
    })
    node.on('dag/import', async (request, response) => {
      if (probes-- > 0) return fail(response, 'file argument is required', 400)
      for await (const _ of request);
      await walked.promise
      json(response, { Stats: { BlockCount: 1, BlockBytesCount: 1 } })
    })
    await connect({ ipfsRequestTimeout: LONG_TIMEOUT }).putBlocks([{ ...rawBlock('1'), pin: true }])
  })

  const endless = async function* (counter: { bytes: number }): AsyncGenerator<Block> {
    for (let i = 0; i < 100_000; i++) {
      const block = rawBlock(String(i).padEnd(65_536, '.'))
      counter.bytes += block.data.length
      yield block
    }
  }

  it('creates blocks no faster than the node reads them, and fails if it stops reading', async () => {
    let probes = 1
    node.on('dag/import', (request, response) => {
      if (probes-- > 0) fail(response, 'file argument is required', 400)
      else request.pause()
    })
    const created = { bytes: 0 }
    expect(await errorOf(connect({ ipfsRequestTimeout: 400 }).putBlocks(endless(created)))).toMatchObject({
      code: 'ERR_IPFS_TIMEOUT'
    })
    expect(created.bytes).toBeLessThan(32 << 20)
  })

  it('stops creating blocks when the node returns an error', async () => {
    let probes = 1
    node.on('dag/import', (request, response) => {
      if (probes-- > 0) return fail(response, 'file argument is required', 400)
      request.once('data', () => fail(response, 'no space left on device'))
      return undefined
    })
    const created = { bytes: 0 }
    expect(await errorOf(connect().putBlocks(endless(created)))).toMatchObject({
      code: 'ERR_IPFS',
      message: expect.stringContaining('no space left on device') as unknown as string
    })
    expect(created.bytes).toBeLessThan(64 << 20)
  })

  it('has no timeout while blocks are being created', async () => {
    const slow = async function* (): AsyncGenerator<Block> {
      yield rawBlock('1')
      await new Promise((resolve) => setTimeout(resolve, LONG_TIMEOUT + 500))
      yield rawBlock('2')
    }
    await connect({ ipfsRequestTimeout: LONG_TIMEOUT }).putBlocks(slow())
    expect(node.blocks.size).toBe(2)
  })

  it('by block/put fails if a block is rejected or gets another CID', async () => {
    node.on('dag/import', undefined)
    node.on('block/put', (_, response) => json(response, { Key: text, Size: 1 }))
    const blocks = Array.from({ length: 20 }, (_, i) => rawBlock(String(i)))
    expect(await errorOf(connect().putBlocks(blocks))).toMatchObject({ code: 'ERR_IPFS' })
    node.on('block/put', (_, response) => fail(response, 'no space left on device'))
    expect(await errorOf(connect().putBlocks(blocks))).toMatchObject({
      message: expect.stringContaining('no space') as unknown as string
    })
    expect(node.calls.find((call) => call.startsWith('block/put'))).toBe(
      'block/put?allow-big-block=true&cid-codec=raw&mhlen=32&mhtype=sha2-256&pin=false'
    )
  })
})

describe('the identity of the node', () => {
  it('is requested once for concurrent callers', async () => {
    const ipfs = connect()
    await Promise.all(Array.from({ length: 50 }, async () => ipfs.id()))
    expect(node.calls).toEqual(['id'])
  })

  it('is an error as soon as the node has died', async () => {
    const ipfs = connect()
    await ipfs.id()
    node.on('id', (_, response) => response.destroy())
    expect(await errorOf(ipfs.id())).toMatchObject({ code: 'ERR_IPFS_UNAVAILABLE' })
  })

  it('is returned to the other callers if one aborts', async () => {
    const answer = Promise.withResolvers<void>()
    node.on('id', async (_, response) => {
      await answer.promise
      json(response, { ID: FAKE_ID })
    })
    const ipfs = connect()
    const reason = new Error('aborted')
    const controller = new AbortController()
    const aborted = errorOf(ipfs.id({ signal: controller.signal }))
    const other = ipfs.id()
    controller.abort(reason)
    expect(await aborted).toBe(reason)
    answer.resolve()
    expect((await other).id).toBe(FAKE_ID)
  })
})

describe('swarm connections', () => {
  const reachable = `/ip4/127.0.0.1/tcp/1/p2p/${FAKE_ID}`
  const unreachable = `/ip4/127.0.0.1/tcp/9/p2p/${FAKE_ID}`

  it('fail only if no address can be reached', async () => {
    const ipfs = connect()
    await ipfs.swarmConnect([])
    await ipfs.swarmConnect([unreachable, reachable])
    expect(await errorOf(ipfs.swarmConnect([unreachable, unreachable]))).toMatchObject({ code: 'ERR_IPFS' })
  })
})

describe('garbage collection', () => {
  const respond = (response: ServerResponse, lines: string, error: string): void => {
    response.writeHead(200, { trailer: 'X-Stream-Error' })
    response.write(lines)
    response.addTrailers({ 'X-Stream-Error': error })
    response.end()
  }

  it('does not fail after it has returned all errors', async () => {
    node.on('repo/gc', (_, response) =>
      respond(response, `{"Key":{"/":"${text}"}}\n{"Error":"disk"}\n`, 'encountered errors during gc run')
    )
    const removed = await Array.fromAsync(connect().repoGc())
    expect(removed.map(({ key, error }) => [key?.toString(), error])).toEqual([
      [text, ''],
      [undefined, 'disk']
    ])
  })

  it('fails with any other error', async () => {
    node.on('repo/gc', (_, response) => respond(response, `{"Key":{"/":"${text}"}}\n`, 'broken'))
    expect(await errorOf(Array.fromAsync(connect().repoGc()))).toMatchObject({ code: 'ERR_IPFS' })
  })
})
