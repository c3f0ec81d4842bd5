import { createSocket } from 'node:dgram'
import type { Socket } from 'node:dgram'
import { once } from 'node:events'
import { abortable } from '@ipfs-cluster/runtime'
import { after, startNode, temporaryDirectory } from '@ipfs-cluster/testing/ipfs-node/support'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { describe, expect, it, jest } from '@jest/globals'
import { createIPNSRecord, marshalIPNSRecord } from 'ipns'
import { base36 } from 'multiformats/bases/base36'
import { txtResolver } from '../../src/names/dnslink.ts'
import { readIpnsRecord } from '../../src/names/ipns.ts'
import { Names } from '../../src/names/names.ts'
import { parseNameMap } from '../../src/names/static-names.ts'

const CID = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const HOUR = 3_600_000
const KEY = peerIdFromPrivateKey(await generateKeyPair('Ed25519')).toString()
const noRecord = (): Promise<never> => Promise.reject(new Error('no record'))

function namesOf(
  records: Readonly<Record<string, readonly string[]>>,
  named: Readonly<Record<string, string>> = {}
): Names {
  return new Names({ resolveTxt: async (domain) => [...(records[domain] ?? [])], getRecord: noRecord }, named)
}

describe('names', () => {
  it('resolve through other names, and keep the rest of the path', async () => {
    const names = namesOf(
      {
        '_dnslink.a.example': ['something else', `dnslink=/ipfs/${CID}/in`],
        '_dnslink.b.example': ['dnslink=/ipns/a.example/deeper/'],
        '_dnslink.c.example': [`dnslink=/ipns/${KEY}`]
      },
      { [KEY]: '/ipns/b.example' }
    )
    expect(await names.resolve('/ipns/a.example')).toBe(`/ipfs/${CID}/in`)
    expect(await names.resolve('/ipns/a.example/x/y')).toBe(`/ipfs/${CID}/in/x/y`)
    expect(await names.resolve('/ipns/c.example/x')).toBe(`/ipfs/${CID}/in/deeper/x`)
    expect(await names.resolve(`/ipfs/${CID}/a`)).toBe(`/ipfs/${CID}/a`)
  })

  it('have exactly one valid record, which is below _dnslink', async () => {
    const record = `dnslink=/ipfs/${CID}`
    const names = namesOf({
      '_dnslink.a.b': ['dnslink=/ipfs/TODO', record],
      '_dnslink.c.d': [record, 'dnslink=/ipns/a.b'],
      'e.f': [record]
    })
    expect(await names.resolve('/ipns/a.b.')).toBe(`/ipfs/${CID}`)
    await expect(names.resolve('/ipns/c.d')).rejects.toThrow('Remove the duplicate TXT records')
    await expect(names.resolve('/ipns/e.f')).rejects.toMatchObject({ reason: 'missing' })
  })

  it('fail without a record, and on loops', async () => {
    const names = namesOf({
      '_dnslink.a.b': ['dnslink=/ipns/b.a'],
      '_dnslink.b.a': ['dnslink=/ipns/a.b'],
      '_dnslink.c.d': ['dnslink=http://a']
    })
    await expect(names.resolve('/ipns/a.b')).rejects.toThrow('recursion limit exceeded')
    await expect(names.resolve('/ipns/c.d')).rejects.toThrow('could not find a TXT record')
    const aborted = { signal: AbortSignal.abort(new Error('the client has disconnected')) }
    await expect(names.resolve('/ipns/a.b', aborted)).rejects.toThrow('the client has disconnected')
  })
})

describe('the name cache', () => {
  it('shares lookups and failures, and does not apply to resolve', async () => {
    const resolveTxt = jest.fn(async (domain: string) => (domain === '_dnslink.a.b' ? [`dnslink=/ipfs/${CID}`] : []))
    const names = new Names({ resolveTxt, getRecord: noRecord })
    await Promise.all([names.lookup('/ipns/a.b'), names.lookup('/ipns/A.b.')])
    expect(await names.lookup('/ipns/a.b/x')).toEqual({ path: `/ipfs/${CID}/x`, ttl: 60_000 })
    expect(resolveTxt).toHaveBeenCalledTimes(1)
    await names.resolve('/ipns/a.b')
    expect(resolveTxt).toHaveBeenCalledTimes(2)
    for (let i = 0; i < 3; i++) await expect(names.get('c.d')).rejects.toMatchObject({ reason: 'missing' })
    expect(resolveTxt).toHaveBeenCalledTimes(3)
  })

  it('limits the number of running lookups', async () => {
    const { promise, resolve } = Promise.withResolvers<string[]>()
    const names = new Names({ resolveTxt: () => promise, getRecord: noRecord })
    const running = Array.from({ length: 128 }, (_, i) => names.get(`${i}.example`))
    await expect(names.get('a.example')).rejects.toMatchObject({ reason: 'busy' })
    resolve([`dnslink=/ipfs/${CID}`])
    await Promise.all(running)
    expect(await names.get('a.example')).toMatchObject({ path: `/ipfs/${CID}` })
  })
})

it('IPFS_NS_MAP defines names that resolve without the network', async () => {
  const names = new Names({}, parseNameMap(`a.b:/ipns/c.d/x,c.d:/ipfs/${CID}\n`))
  expect(await names.resolve('/ipns/a.b')).toBe(`/ipfs/${CID}/x`)
  await expect(names.resolve('/ipns/e.f')).rejects.toThrow('only nodes with the profile "online"')
  expect(parseNameMap('')).toBeUndefined()
  expect(() => parseNameMap('a.b')).toThrow('IPFS_NS_MAP')
})

describe('an IPNS name', () => {
  it('is resolved by its signed record, in any encoding', async () => {
    const key = await generateKeyPair('Ed25519')
    const peer = peerIdFromPrivateKey(key)
    const record = marshalIPNSRecord(await createIPNSRecord(key, `/ipfs/${CID}`, 1, HOUR))
    const keys = new Set<string>()
    const get = async (at: Uint8Array): Promise<Uint8Array> => {
      keys.add(Buffer.from(at).toString('hex'))
      return record
    }
    for (const name of [peer.toString(), peer.toCID().toString(base36), peer.toCID().toString()]) {
      expect(await readIpnsRecord(name, get)).toMatchObject({ path: `/ipfs/${CID}`, record })
    }
    expect(keys.size).toBe(1)
  })

  it('is not resolved by a record that is expired or signed with another key', async () => {
    const [key, other] = await Promise.all([generateKeyPair('Ed25519'), generateKeyPair('Ed25519')])
    const name = peerIdFromPrivateKey(key).toString()
    const forged = marshalIPNSRecord(await createIPNSRecord(other, `/ipfs/${CID}`, 1, HOUR))
    await expect(readIpnsRecord(name, async () => forged)).rejects.toThrow('could not resolve name')
    const old = marshalIPNSRecord(await createIPNSRecord(key, `/ipfs/${CID}`, 1, -HOUR))
    await expect(readIpnsRecord(name, async () => old)).rejects.toThrow('could not resolve name')
    await expect(readIpnsRecord('k51nonsense', async () => old)).rejects.toThrow('invalid path "/ipns/k51nonsense"')
  })
})

describe('txtResolver', () => {
  it('returns the TXT records of a domain', async () => {
    const lookUp = txtResolver([await nameServer({ 'a.example': 'dnslink=/ipfs/abc' })])
    expect(await lookUp('a.example', {})).toEqual(['dnslink=/ipfs/abc'])
    expect(await lookUp('b.example', {})).toEqual([])
  })

  it('can be aborted', async () => {
    const silent = createSocket('udp4').bind(0, '127.0.0.1')
    await once(silent, 'listening')
    after(async () => silent.close())
    const stop = new AbortController()
    const asking = txtResolver([`127.0.0.1:${silent.address().port}`])('a.example', stop)
    silent.once('message', () => stop.abort(new Error('asked to stop')))
    await expect(asking).rejects.toThrow('asked to stop')
  })
})

describe('a node with the profile online', () => {
  it('resolves DNSLinks in its gateway and its RPC API', async () => {
    const repo = await temporaryDirectory()
    const first = await startNode({ repo, profile: 'loopback' })
    const { cid } = await first.client.add('hello names')
    await first.node.stop()
    const server = await nameServer({ '_dnslink.hello.example': `dnslink=/ipfs/${cid.toString()}` })
    const { gateway, post } = await startNode({ repo, profile: 'online', dns: [server] })

    const answer = await fetch(`${gateway}/ipns/hello.example`)
    expect([answer.status, await answer.text()]).toEqual([200, 'hello names'])
    expect(answer.headers.get('cache-control')).toBe('public, max-age=60')
    const missing = await fetch(`${gateway}/ipns/other.example`)
    expect([missing.status, await missing.text()]).toEqual([
      404,
      expect.stringContaining('could not find a TXT record')
    ])
    const path = { Path: `/ipfs/${cid.toString()}` }
    expect(await (await post('resolve?arg=/ipns/hello.example')).json()).toEqual(path)
    expect(await (await post('name/resolve?arg=hello.example')).json()).toEqual(path)
    expect(await (await post('name/resolve?arg=/ipns/hello.example&offline=true')).json()).toHaveProperty('Message')
  })
})

/** Starts a DNS server with TXT records, which is stopped after the test. @returns its address */
async function nameServer(records: Readonly<Record<string, string>>): Promise<string> {
  const socket = createSocket('udp4')
  socket.on('message', (query, { port, address }) => socket.send(answerTo(query, records), port, address))
  socket.bind(0, '127.0.0.1')
  await once(socket, 'listening')
  after(async () => close(socket))
  return `127.0.0.1:${socket.address().port}`
}

async function close(socket: Socket): Promise<void> {
  await new Promise<void>((resolve) => socket.close(() => resolve()))
}

/** Response to a DNS query for one TXT record (RFC 1035). */
function answerTo(query: Buffer, records: Readonly<Record<string, string>>): Buffer {
  const labels: string[] = []
  let at = 12
  for (; query[at] !== 0; at += 1 + (query[at] ?? 0))
    labels.push(query.toString('latin1', at + 1, at + 1 + (query[at] ?? 0)))
  const question = query.subarray(12, at + 5)
  const text = records[labels.join('.').toLowerCase()]
  const header = Buffer.from(query.subarray(0, 12))
  header.writeUInt16BE(text === undefined ? 0x8183 : 0x8180, 2)
  header.writeUInt16BE(1, 4)
  header.writeUInt16BE(text === undefined ? 0 : 1, 6)
  header.fill(0, 8)
  if (text === undefined) return Buffer.concat([header, question])
  const data = Buffer.concat([Buffer.from([text.length]), Buffer.from(text)])
  const record = Buffer.from([0xc0, 0x0c, 0, 16, 0, 1, 0, 0, 0, 60, 0, data.length])
  return Buffer.concat([header, question, record, data])
}

it('the resolution of a name fails after a minute without a response', async () => {
  jest.useFakeTimers()
  try {
    const silent = (_name: string, options: { signal?: AbortSignal | undefined }): Promise<never> =>
      abortable(new Promise<never>(() => {}), options)
    const resolving = new Names({ resolveTxt: silent, getRecord: noRecord }).resolve('/ipns/example.org')
    jest.advanceTimersByTime(60_000)
    await expect(resolving).rejects.toThrow('no response within 60 s')
  } finally {
    jest.useRealTimers()
  }
})
