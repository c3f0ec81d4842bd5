/** For each limit, the ways to send an input of a given size to the built programs. */
import { execFileSync } from 'node:child_process'
import { createHash, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, writeFileSync } from 'node:fs'
import { createServer, request as httpRequest } from 'node:http'
import type { IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text as readText } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { LIMITS } from '@ipfs-cluster/api'
import type { LimitName } from '@ipfs-cluster/api'
import { encodeCarHeader, encodeSectionHeader } from '@ipfs-cluster/dag'
import * as dagCbor from '@ipld/dag-cbor'
import { varint } from 'multiformats'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { ctl } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import type { Outcome } from '../harness/process.ts'

export interface Target {
  readonly peer: Peer
  /** A peer whose daemon is not running. */
  readonly stopped: Peer
  /** Tokens of an administrator, and of the role `user`. */
  readonly admin: string
  readonly user: string
}

interface Result {
  readonly isAccepted: boolean
  /** The HTTP status; undefined if a program has printed none. */
  readonly status: number | undefined
  readonly text: string
}

type Attempt = () => Promise<Result>

/** Prepares what an input of a size needs, and returns the step that sends it. */
type Probe = (target: Target, size: number) => Attempt | Promise<Attempt>

const RAW = 0x55
const DAG_JSON = 0x0129
const EMPTY_DIRECTORY = 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn'
const BOUNDARY = 'limits'

/** Bytes of a URL or of headers that a probe leaves for the rest of its request. */
const REQUEST_BYTES = 600

const x = (length: number): string => 'x'.repeat(length)

function cidOf(data: Uint8Array, code: number = RAW): CID {
  return CID.createV1(code, Digest.create(0x12, createHash('sha256').update(data).digest()))
}

/** A new CID that holds its own content, so that it can be pinned at once. */
function inlineCid(): string {
  return CID.createV1(RAW, Digest.create(0, Buffer.from(randomUUID()))).toString()
}

/** JSON of exactly this size, whose member `name` is padded. */
function paddedJson(members: object, size: number): string {
  return JSON.stringify({ ...members, name: x(size - JSON.stringify({ ...members, name: '' }).length) })
}

function carOf(data: Uint8Array, code: number = RAW): Buffer {
  const cid = cidOf(data, code)
  return Buffer.concat([encodeCarHeader([cid]), encodeSectionHeader(cid.bytes, data.length), data])
}

function carWithHeader(size: number): Buffer {
  const data = Buffer.from(randomUUID())
  const cid = cidOf(data)
  const encode = (padding: number): Uint8Array => dagCbor.encode({ version: 1, roots: [cid], padding: x(padding) })
  const header = encode(2 * size - encode(size).length)
  const length = varint.encodeTo(size, new Uint8Array(varint.encodingLength(size)))
  return Buffer.concat([length, header, encodeSectionHeader(cid.bytes, data.length), data])
}

const carWithSection = (size: number): Buffer => carOf(Buffer.alloc(size - cidOf(Buffer.of()).byteLength))
const nestedCbor = (levels: number): Buffer => Buffer.concat([Buffer.alloc(levels, 0x81), Buffer.of(1)])
const nestedJson = (levels: number): Buffer => Buffer.from(`${'{"a":'.repeat(levels)}1${'}'.repeat(levels)}`)

function part(
  content: string | Uint8Array,
  headers = 'Content-Disposition: form-data; name="file"; filename="f"'
): Blob {
  const pieces = [`--${BOUNDARY}\r\n${headers}\r\n\r\n`, content as string, `\r\n--${BOUNDARY}--\r\n`]
  return new Blob(pieces, { type: `multipart/form-data; boundary=${BOUNDARY}` })
}

const named = (path: string): Blob => part('data', `Content-Disposition: form-data; name="file"; filename="${path}"`)

function request(token: string, method: string, url: string, body?: string | Blob): Attempt {
  return async () => {
    const response = await fetch(url, { method, headers: { authorization: `Bearer ${token}` }, ...(body && { body }) })
    const text = await response.text()
    // A batch reports a refusal in the result of its line.
    const status = Number(/"error":\{"code":(\d+)/.exec(text)?.[1] ?? response.status)
    return { isAccepted: status < 300 && text !== '' && !/"PinErrorMsg":"[^"]/.test(text), status, text }
  }
}

function rest({ peer, admin }: Target, route: string, body?: string | Blob): Attempt {
  const [method = '', path = ''] = route.split(' ')
  return request(admin, method, peer.rest + path, body)
}

/** Without a stream, the status covers the whole upload. */
function add(target: Target, body: Blob, query = ''): Attempt {
  return rest(target, `POST /add?stream-channels=false${query}`, body)
}

function proxy({ peer, admin }: Target, command: string, body?: Blob, token = admin): Attempt {
  return request(token, 'POST', `${peer.ipfsProxy}/${command}`, body)
}

function pinningService({ peer, admin }: Target, body: string, token = admin, query = ''): Attempt {
  const port = peer.env['CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS']?.split('/').at(-1)
  return request(token, 'POST', `http://127.0.0.1:${port}/pins${query}`, body)
}

function resultOf({ code, stdout, stderr }: Outcome): Result {
  const status = /^ {2}Code: ([1-9]\d*)/m.exec(stdout)?.[1]
  return { isAccepted: code === 0, status: status === undefined ? undefined : Number(status), text: stderr }
}

function command({ peer }: Target, args: readonly string[], stdin = ''): Attempt {
  return async () => resultOf(await peer.ctlWithInput(stdin, ['--force-http', ...args]))
}

function addCar(target: Target, car: Uint8Array): Attempt {
  const file = join(target.peer.directory, 'upload.car')
  writeFileSync(file, car)
  return command(target, ['add', '--format', 'car', file])
}

/**
 * Grows a new pin toward a size in steps that fit in a request, and as far as the limit allows.
 *
 * @returns the CID, and the key and value of the next step
 */
async function grownPin(target: Target, size: number): Promise<[cid: string, key: string, value: string]> {
  const cid = inlineCid()
  const steps = 4
  const value = x(LIMITS.pinLabels / steps - 1)
  await rest(target, `POST /pins/${cid}`)()
  const last = size > LIMITS.pinLabels ? steps : steps - 1
  for (let i = 0; i < last; i++)
    await rest(target, `PATCH /pins/${cid}`, JSON.stringify({ metadata: { [i]: value } }))()
  return [cid, String(last), value]
}

async function edit(target: Target, path: string): Promise<Attempt> {
  await ctl(target.peer, `--force-http alias set --wait site ${EMPTY_DIRECTORY}`)
  return rest(target, 'POST /aliases/site/edits', JSON.stringify({ action: 'link', path, source: inlineCid() }))
}

/** Adds a directory with one file at a path. @returns its CID */
async function addTree(target: Target, path: string): Promise<string> {
  const { text } = await add(target, named(path), '&wrap-with-directory=true')()
  return (JSON.parse(text) as { cid: string }[]).at(-1)?.cid ?? ''
}

/** A relative path of exactly this length, with names that every file system allows. */
function deepPath(length: number): string {
  return `${x(199)}/`.repeat(Math.floor((length - 1) / 200)).padEnd(length, 'x')
}

export const PROBES: Readonly<Record<LimitName, Readonly<Record<string, Probe>>>> = {
  pinLabels: {
    'pin add of the proxy': (target, size) => proxy(target, `pin/add?arg=${inlineCid()}&name=${x(size)}`),
    'add of the proxy': (target, size) => proxy(target, `add?name=${x(size)}`, part(randomUUID())),
    // The other routes reach the limit only in several steps.
    async PATCH(target, size) {
      const [cid, key, value] = await grownPin(target, size)
      return rest(target, `PATCH /pins/${cid}`, JSON.stringify({ metadata: { [key]: value } }))
    },
    async 'a batch'(target, size) {
      const [cid, key, value] = await grownPin(target, size)
      return rest(target, 'POST /pins/batch', JSON.stringify({ cid, keep: true, metadata: { [key]: value } }))
    },
    async 'pin set'(target, size) {
      const [cid, key, value] = await grownPin(target, size)
      return command(target, ['pin', 'set', '--metadata', `${key}=${value}`, cid])
    },
    async 'pin update'(target, size) {
      const [cid, key, value] = await grownPin(target, size)
      await rest(target, `PATCH /pins/${cid}`, JSON.stringify({ metadata: { [key]: value } }))()
      const name = size > LIMITS.pinLabels ? ['--name', 'more'] : []
      return command(target, ['pin', 'update', '--no-status', ...name, cid, inlineCid()])
    }
  },
  // Only other peers send allocations, so the tests of the pin writer cover this limit.
  allocations: {},
  userLabels: {
    'the Pinning Service API': (target, size) => {
      // Ten times the limit would exceed the limit on the body first.
      const bytes = Math.min(size, LIMITS.requestBody - REQUEST_BYTES) - 64 - '["",{"k":""},[]]'.length
      return pinningService(target, JSON.stringify({ cid: inlineCid(), meta: { k: x(bytes) } }), target.user)
    }
  },
  versionLabels: {
    'alias set': (target, size) => {
      // The limit on the URL would apply first.
      const bytes = Math.min(size, LIMITS.requestHeaders - REQUEST_BYTES) - '["",null,null,null]'.length
      return command(target, ['alias', 'set', '--name', x(bytes), 'labeled', inlineCid()])
    }
  },
  serviceName: {
    'the Pinning Service API': (target, size) =>
      pinningService(target, JSON.stringify({ cid: inlineCid(), name: 'é'.repeat(size) }))
  },
  requestHeaders: {
    REST: (target, size) => rest(target, `POST /pins/${inlineCid()}?name=${x(size - REQUEST_BYTES)}`),
    'the Pinning Service API': (target, size) =>
      pinningService(target, JSON.stringify({ cid: inlineCid() }), target.admin, `?x=${x(size - REQUEST_BYTES)}`),
    'pin add': (target, size) =>
      command(target, ['pin', 'add', '--no-status', '--name', x(size - REQUEST_BYTES), inlineCid()]),
    add: (target, size) => {
      const file = join(target.peer.directory, 'file')
      writeFileSync(file, x(1 << 20))
      return command(target, ['add', '--metadata', `k=${x(size - 2 * REQUEST_BYTES)}`, file])
    }
  },
  requestBody: {
    async PATCH(target, size) {
      const cid = inlineCid()
      await rest(target, `POST /pins/${cid}`)()
      return rest(target, `PATCH /pins/${cid}`, paddedJson({}, size))
    },
    'the Pinning Service API': (target, size) =>
      pinningService(target, JSON.stringify({ cid: inlineCid() }).padEnd(size)),
    'nested JSON': (target, size) => {
      const head = `{"cid":"${inlineCid()}","unknown":`
      const levels = Math.floor((size - head.length - 1) / 2)
      return pinningService(target, `${head}${'['.repeat(levels)}${']'.repeat(levels)}}`)
    }
  },
  batchLine: {
    REST: (target, size) => rest(target, 'POST /pins/batch', `${paddedJson({ cid: inlineCid() }, size)}\n`)
  },
  listLine: {
    'pin add': (target, size) => command(target, ['pin', 'add', '--no-status', '-'], `${inlineCid().padEnd(size)}\n`)
  },
  importedPin: {
    'state import': ({ stopped }, size) => {
      const pin = {
        cid: inlineCid(),
        type: 'pin',
        replication_factor_min: -1,
        replication_factor_max: -1,
        max_depth: -1
      }
      const file = join(stopped.directory, 'pinset.json')
      writeFileSync(file, `${paddedJson(pin, size)}\n`)
      return async () => resultOf(await stopped.service(['state', 'import', '--force', file]))
    }
  },
  listedPin: {
    'pin import': (target, size) => async () => {
      const line = JSON.stringify({ Cid: inlineCid(), Type: 'recursive' }).padEnd(size)
      await using kubo = createServer(({ url }, response) =>
        response.end(url?.includes('recursive') ? `${line}\n` : url?.endsWith('/id') ? '{}' : '')
      )
      await once(kubo.listen(0, '127.0.0.1'), 'listening')
      const { port } = kubo.address() as AddressInfo
      return await command(target, ['pin', 'import', '--from', `kubo=http://127.0.0.1:${port}`])()
    }
  },
  // The input is the pinset, which the other probes share. The tests of the totals cover this limit.
  totalGroups: {},
  proxyArguments: {
    // So many pins take minutes. A mistake in the last argument shows that the peer has read all of them.
    'pin add': (target, size) => async () => {
      const result = await proxy(target, 'pin/add', part(`${'bafkqaaa\n'.repeat(size - 1)}mistake\n`))()
      return { ...result, isAccepted: result.text.includes('mistake') }
    }
  },
  queriedBlocks: {
    REST: (target, size) => rest(target, 'POST /add/missing', JSON.stringify({ cids: Array(size).fill('bafkqaaa') }))
  },
  uploadPath: {
    // Ten times the limit would exceed the limit on the headers first, whose message names both.
    'a long name': (target, size) => add(target, named(x(size))),
    'a long name within the headers': (target, size) => add(target, named(x(Math.min(size, 20_000)))),
    'escaped bytes': (target, size) => add(target, named('%C3%A9'.repeat(size / 2))),
    'deep directories': (target, size) => add(target, named(`${'d/'.repeat(size / 2 - 1)}ff`)),
    'the proxy': (target, size) => proxy(target, 'add', named(x(size)))
  },
  partHeaders: {
    REST: (target, size) => add(target, part('data', 'Abspath: '.padEnd(size - 2, 'x')))
  },
  symlinkTarget: {
    REST: (target, size) => add(target, part(x(size), 'Content-Type: application/symlink'))
  },
  sourcePath: {
    add: (target, size) => {
      const source = mkdtempSync(join(target.peer.directory, 'source'))
      // Unlike Node.js, these programs handle a path that is too long for one system call.
      execFileSync('mkdir', ['-p', deepPath(size)], { cwd: source })
      const attempt = command(target, ['add', '-r', '-Q', source])
      return () => attempt().finally(() => execFileSync('rm', ['-r', source]))
    }
  },
  editPath: { REST: (target, size) => edit(target, deepPath(size)) },
  // Ten times the depth would exceed the limit on the length first.
  editDepth: { REST: (target, size) => edit(target, `${'d/'.repeat(Math.min(size, LIMITS.editPath / 2) - 1)}f`) },
  editName: { REST: (target, size) => edit(target, x(size)) },
  nesting: {
    'dag put of JSON': (target, size) => proxy(target, 'dag/put?pin=true', part(nestedJson(size))),
    'dag put of CBOR': (target, size) =>
      proxy(target, 'dag/put?input-codec=dag-cbor&store-codec=dag-json', part(nestedCbor(size))),
    'block put': (target, size) => proxy(target, 'block/put?pin=true&cid-codec=dag-cbor', part(nestedCbor(size))),
    'a CAR with CBOR': (target, size) => add(target, part(carOf(nestedCbor(size), dagCbor.code)), '&format=car'),
    'a CAR with JSON': (target, size) => addCar(target, carOf(nestedJson(size), DAG_JSON))
  },
  block: {
    'block put': (target, size) => proxy(target, 'block/put', part(Buffer.alloc(size))),
    // Ten times the limit would exceed the limit on a section first.
    'dag import': (target, size) =>
      proxy(target, 'dag/import', part(carOf(Buffer.alloc(Math.min(size, 3 * LIMITS.block), 1))))
  },
  bigBlock: {
    'block put': (target, size) => proxy(target, 'block/put?allow-big-block=true', part(Buffer.alloc(size)))
  },
  userBlock: {
    'block put': (target, size) =>
      proxy(target, 'block/put?pin=true&allow-big-block=true', part(Buffer.alloc(size)), target.user)
  },
  carHeader: {
    REST: (target, size) => add(target, part(carWithHeader(size)), '&format=car'),
    'dag import': (target, size) => proxy(target, 'dag/import', part(carWithHeader(size)))
  },
  carSection: {
    REST: (target, size) => add(target, part(carWithSection(size)), '&format=car'),
    add: (target, size) => addCar(target, carWithSection(size)),
    'dag import': (target, size) => proxy(target, 'dag/import?allow-big-block=true', part(carWithSection(size)))
  },
  digest: {
    'pin add': (target, size) =>
      rest(target, `POST /pins/${CID.createV1(RAW, Digest.create(0, Buffer.alloc(size))).toString()}`)
  },
  selectedEntries: {
    async REST(target, size) {
      const root = await addTree(target, 'f')
      const entries = Buffer.from(Array(size).fill('f').join('/')).toString('base64url')
      return rest(target, `GET /content/${root}?format=car&entries=${entries}`)
    }
  },
  userSegments: {
    async REST(target, size) {
      const path = `${'d/'.repeat(size - 1)}f`
      return request(target.user, 'POST', `${target.peer.rest}/pins/ipfs/${await addTree(target, path)}/${path}`)
    }
  },
  policy: {
    REST: (target, size) => {
      const policy = (value: string): string =>
        JSON.stringify({ name: 'p', replicas: { min: 1, max: 1 }, forbid: { site: [value] } })
      // The limit on the body would apply first.
      return rest(target, 'PUT /policies/p', policy(x(Math.min(size, LIMITS.requestBody) - policy('').length)))
    }
  },
  plan: { REST: (target, size) => rest(target, 'POST /rebalance', '{"moves":[]}'.padEnd(size)) },
  backupLine: {
    async REST(target, size) {
      const [header, ...lines] = (await rest(target, 'GET /backup')()).text.trimEnd().split('\n')
      const footer = lines.pop()
      const entry = Buffer.from(lines.find((line) => line.includes('"cid"')) ?? '')
      const spaces = Buffer.alloc(2 ** 20, ' ')
      function* body(): Generator<Uint8Array> {
        yield* [Buffer.from(`${header}\n`), entry]
        for (let left = size - entry.length; left > 0; left -= spaces.length) yield spaces.subarray(0, left)
        yield Buffer.from(`\n${footer}\n`)
      }
      return async () => {
        const headers = { authorization: `Bearer ${target.admin}` }
        const call = httpRequest(`${target.peer.rest}/backup/restore`, { method: 'POST', headers })
        const [[response]] = await Promise.all([once(call, 'response'), pipeline(body(), call)])
        const text = await readText(response as IncomingMessage)
        return { isAccepted: text.includes('"outcome"') && !text.includes('"failed"'), status: undefined, text }
      }
    }
  },
  tokenName: { 'token add': (target, size) => command(target, ['token', 'add', '--user', 'alice', '--name', x(size)]) },
  denialReason: {
    // The limit on the URL would apply first.
    'denylist add': (target, size) =>
      command(target, [
        'denylist',
        'add',
        '--reason',
        x(Math.min(size, LIMITS.requestHeaders - REQUEST_BYTES)),
        cidOf(Buffer.from('denied')).toString()
      ])
  },
  webhookUrl: {
    // The peer is its own receiver, so that no request leaves the test.
    'webhook add': (target, size) => command(target, ['webhook', 'add', `${target.peer.rest}/`.padEnd(size, 'x')])
  },
  gatewayHeaders: {
    'the URL': ({ peer }, size) => request('', 'GET', `${peer.gateway}/ipfs/bafkqaaly?x=${x(size - REQUEST_BYTES)}`)
  },
  gatewaySegments: {
    async 'the URL'(target, size) {
      const path = `${'d/'.repeat(size - 1)}f`
      return request('', 'GET', `${target.peer.gateway}/ipfs/${await addTree(target, path)}/${path}`)
    }
  }
}
