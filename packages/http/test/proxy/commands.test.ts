import { once } from 'node:events'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { RELAYED_COMMANDS } from '@ipfs-cluster/testing/http/proxy/relayed-commands'
import { describe, expect, it } from '@jest/globals'
import { ClusterError, defaultPinOptions, pinWithOptions } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { decodePin } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { identity } from 'multiformats/hashes/identity'
import { hostAndPort, header, serveProxy } from './serve-proxy.ts'
import type { ServedProxy } from './serve-proxy.ts'

const HELLO = 'bafkqabtimvwgy3yk'
const OTHER = cidOf('other').toString()

/** Identity CID of a text. */
function cidOf(text: string): CID {
  return CID.createV1(raw.code, identity.digest(new TextEncoder().encode(text)))
}

function put({ cluster }: ServedProxy, cid: string, options: Partial<Pin> = {}): void {
  cluster.put(pinWithOptions(CID.parse(cid), { ...defaultPinOptions(), ...options }))
}

function stored({ cluster }: ServedProxy, cid: string): Pin {
  return decodePin(cluster.stored.get(cid)!.value)
}

function upload(content: string, name = 'file'): { headers: Record<string, string>; body: string } {
  return {
    headers: { 'Content-Type': 'multipart/form-data; boundary=B' },
    body: `--B\r\nContent-Disposition: form-data; name="file"; filename="${name}"\r\n\r\n${content}\r\n--B--\r\n`
  }
}

describe('pin/add', () => {
  it.each([
    ['', 'recursive'],
    ['&recursive=true', 'recursive'],
    ['&recursive=false', 'direct'],
    ['&type=direct', 'direct'],
    ['&type=other', 'recursive']
  ])('with "%s" makes a %s pin', async (query, mode) => {
    await using served = await serveProxy()
    const response = await served.send(`pin/add?arg=${HELLO}&name=a%20name${query}`)
    expect(response).toMatchObject({ status: 200, body: `{"Pins":["${HELLO}"]}\n` })
    expect(stored(served, HELLO)).toMatchObject({ mode, name: 'a name' })
  })

  it('refuses a name that is not UTF-8', async () => {
    await using served = await serveProxy()
    expect(await served.send(`pin/add?arg=${HELLO}&name=K%F6ln`)).toMatchObject({
      status: 500,
      body: '{"Message":"string field contains invalid UTF-8","Code":0,"Type":"error"}\n'
    })
    expect(served.cluster.stored.size).toBe(0)
  })

  it('returns errors in the form of Kubo', async () => {
    await using served = await serveProxy()
    served.cluster.failures.set('pin', new ClusterError('ERR_NOT_ENOUGH_PEERS', 'too few "peers"'))
    expect(await served.send(`pin/add?arg=${HELLO}`)).toMatchObject({
      status: 500,
      body: '{"Message":"too few \\"peers\\"","Code":0,"Type":"error"}\n'
    })
  })
})

describe('pin/update', () => {
  it('keeps a pin that is updated to itself', async () => {
    await using served = await serveProxy()
    put(served, HELLO, { name: 'kept' })
    const response = await served.send(`pin/update?arg=${HELLO}&arg=/ipfs/${HELLO}`)
    expect(response).toMatchObject({ status: 200, body: `{"Pins":["${HELLO}","${HELLO}"]}\n` })
    expect(stored(served, HELLO).name).toBe('kept')
    expect(served.cluster.replacements()).toEqual([])
  })

  it.each([
    ['', true],
    ['&unpin=true', true],
    ['&unpin=false', false]
  ])('with "%s" removes the old pin once the new one has its replicas: %s', async (query, isReplaced) => {
    await using served = await serveProxy()
    put(served, HELLO)
    expect((await served.send(`pin/update?arg=${HELLO}&arg=${OTHER}${query}`)).status).toBe(200)
    const replacements = served.cluster.replacements().map(({ from, to }) => [from.toString(), to.toString()])
    expect(replacements).toEqual(isReplaced ? [[HELLO, OTHER]] : [])
    expect(served.cluster.stored.has(HELLO)).toBe(true)
    expect(served.cluster.stored.has(OTHER)).toBe(true)
  })
})

describe('pin/ls', () => {
  async function filled(): Promise<ServedProxy> {
    const served = await serveProxy()
    put(served, HELLO, { name: 'hello "you"' })
    put(served, OTHER, { mode: 'direct' })
    return served
  }

  it.each([
    ['', `{"Keys":{"${OTHER}":{"Type":"direct"},"${HELLO}":{"Type":"recursive"}}}\n`],
    ['?type=all', `{"Keys":{"${OTHER}":{"Type":"direct"},"${HELLO}":{"Type":"recursive"}}}\n`],
    ['?type=direct', `{"Keys":{"${OTHER}":{"Type":"direct"}}}\n`],
    ['?type=recursive&stream=true', `{"Cid":"${HELLO}","Type":"recursive"}\n`],
    ['?type=indirect', '{"Keys":{}}\n'],
    ['?type=indirect&s=true', ''],
    [
      '?names=true',
      `{"Keys":{"${OTHER}":{"Type":"direct"},"${HELLO}":{"Name":"hello \\"you\\"","Type":"recursive"}}}\n`
    ],
    ['?name=you&stream=true', `{"Cid":"${HELLO}","Name":"hello \\"you\\"","Type":"recursive"}\n`],
    [`?arg=${OTHER}`, `{"Keys":{"${OTHER}":{"Type":"direct"}}}\n`],
    [`?arg=${OTHER}&type=direct&stream=true`, `{"Cid":"${OTHER}","Type":"direct"}\n`],
    [`?arg=/ipfs/${HELLO}`, `{"Keys":{"${HELLO}":{"Type":"recursive"}}}\n`]
  ])('%s', async (query, body) => {
    await using served = await filled()
    expect(await served.send(`pin/ls${query}`)).toMatchObject({ status: 200, body })
  })

  it.each([
    [`?arg=${OTHER}&type=recursive`, `Error: path '${OTHER}' is not pinned`],
    ['?type=odd', "invalid type 'odd', must be one of {direct, indirect, recursive, all}"]
  ])('%s is an error', async (query, message) => {
    await using served = await filled()
    const response = await served.send(`pin/ls${query}`)
    expect(response.status).toBe(500)
    expect(JSON.parse(response.body)).toEqual({ Message: message, Code: 0, Type: 'error' })
  })

  it('streams a long list, and resets the connection on an error', async () => {
    await using served = await serveProxy()
    for (let i = 0; i < 5000; i++) put(served, cidOf(`pin ${i}`).toString())
    const response = await served.send('pin/ls')
    expect(response.framing).toBe('chunked')
    const { Keys } = JSON.parse(response.body) as { Keys: Record<string, unknown> }
    expect(Object.keys(Keys)).toHaveLength(5000)

    const batches = [...served.cluster.stored.values()]
    served.cluster.streams.set('listStored', async function* () {
      yield batches
      // The list must reach the socket first, because a reset in the same turn also discards the head of the response.
      await nextTurn()
      throw new Error('the disk failed')
    })
    await expect(served.send('pin/ls')).rejects.toThrow('cut off')
    expect((await served.send('pin/ls?stream=true')).trailers).toEqual([
      ['X-Stream-Error', 'the disk failed'],
      ['X-Error-Code', 'ERR_INTERNAL']
    ])
  })

  it('has an error status if it fails at the start', async () => {
    await using served = await serveProxy()
    served.cluster.streams.set('listStored', () => {
      throw new Error('the disk failed')
    })
    expect((await served.send('pin/ls')).status).toBe(500)
  })
})

describe('add', () => {
  it('accepts the option names of Kubo', async () => {
    await using served = await serveProxy()
    const response = await served.send('add?trickle=true&pin=false&pin-name=n', upload('hello\n', 'a%20b'))
    expect(response).toMatchObject({ status: 200, body: `{"Name":"a b","Hash":"${HELLO}","Size":"6"}\n` })
    expect(served.cluster.addParams).toMatchObject([{ layout: 'trickle', noPin: true, name: 'n' }])
  })

  it('is refused with only-hash', async () => {
    await using served = await serveProxy()
    expect((await served.send('add?only-hash=true', upload('hello\n'))).status).toBe(500)
    expect(served.cluster.calls).toEqual([])
  })

  it('adds nothing from a truncated body', async () => {
    await using served = await serveProxy()
    const whole = upload('hello\n')
    const response = await served.send('add', { ...whole, body: whole.body.slice(0, -6) })
    expect(response).toMatchObject({ status: 500, body: expect.stringContaining('multipart: NextPart: EOF') })
    expect(served.cluster.entries).toEqual([])
  })
})

describe('repo/stat', () => {
  it('has the sizes of the cluster, and other statistics of the node', async () => {
    await using served = await serveProxy()
    served.node.on('repo/stat', (_request, response) =>
      response.end('{"RepoSize":1,"StorageMax":2,"NumObjects":3,"RepoPath":"/r","Version":"fs-repo@18"}')
    )
    const sizes = '"RepoSize":100,"StorageMax":10000000000'
    const whole = `{${sizes},"NumObjects":3,"RepoPath":"/r","Version":"fs-repo@18"}\n`
    expect((await served.send('repo/stat')).body).toBe(whole)
    expect((await served.send('repo/stat?size-only=true')).body).toBe(`{${sizes}}\n`)
  })

  it('works while the node is down', async () => {
    await using served = await serveProxy()
    await served.node[Symbol.asyncDispose]()
    expect(JSON.parse((await served.send('repo/stat')).body)).toMatchObject({
      NumObjects: 0,
      RepoPath: '',
      Version: ''
    })
  })
})

describe('repo/gc', () => {
  it('sends errors in a trailer, or in the lines', async () => {
    await using served = await serveProxy()
    const keys = [
      { key: CID.parse(HELLO), error: '' },
      { key: null, error: 'no' },
      { key: CID.parse(HELLO), error: 'never' }
    ]
    const gc = { peer: 'p', peername: 'n', keys, error: '' }
    served.cluster.members.repoGc = async function* () {
      yield* [gc, { ...gc, peer: 'q', keys: [], error: 'down' }]
    }
    const line = `{"Key":{"/":"${HELLO}"}}\n`
    expect(await served.send('repo/gc')).toMatchObject({
      body: `${line}{"Key":null}\n${line}`,
      trailers: [
        ['X-Stream-Error', 'no; never; peer n: down;'],
        ['X-Error-Code', 'ERR_IPFS']
      ]
    })
    expect(await served.send('repo/gc?stream-errors=true')).toMatchObject({
      body: `${line}{"Key":null,"Error":"no"}\n{"Key":{"/":"${HELLO}"},"Error":"never"}\n`,
      trailers: [
        ['X-Stream-Error', 'peer n: down;'],
        ['X-Error-Code', 'ERR_IPFS']
      ]
    })
  })
})

describe('block/put and dag/put with pin=true', () => {
  it('store in the node, and pin in the cluster', async () => {
    await using served = await serveProxy()
    served.node.on('block/put', (request, response) => {
      request.resume().on('end', () => response.end(`{"Key":"${HELLO}","Size":6}\n{"Key":"${OTHER}","Size":5}`))
    })
    served.node.on('dag/put', (request, response) => {
      request.resume().on('end', () => response.end(`{"Cid":{"/":"${HELLO}"}}\n`))
    })
    const blocks = await served.send('block/put?pin=true&mhtype=identity', upload('x'))
    expect(blocks.body).toBe(`{"Key":"${HELLO}","Size":6}\n{"Key":"${OTHER}","Size":5}\n`)
    expect([...served.cluster.stored.keys()].sort()).toEqual([HELLO, OTHER].sort())
    expect((await served.send('dag/put?pin=true&x=y', upload('x'))).body).toBe(`{"Cid":{"/":"${HELLO}"}}\n`)
    const urls = served.node.requests.map(({ url }) => url)
    expect(urls).toContain('/api/v0/block/put?mhtype=identity&pin=false')
    expect(urls).toContain('/api/v0/dag/put?pin=false&x=y')
  })

  it('send an error for each block that cannot be pinned, up to a limit', async () => {
    await using served = await serveProxy()
    const pin = served.cluster.pin.bind(served.cluster)
    served.cluster.pin = (...args) =>
      pin(...args).finally(() => served.cluster.failures.set('pin', new Error('no space')))
    served.node.on('block/put', (request, response) => {
      request.resume().on('end', () => response.end(`{"Key":"${HELLO}","Size":6}\n`.repeat(21)))
    })
    const response = await served.send('block/put?pin=true', upload('x'))
    expect(response.body.split('\n')).toHaveLength(22)
    const expected = [...Array.from({ length: 16 }, () => 'no space'), 'and 4 more']
    expect(response.trailers).toEqual([
      ...expected.map((text) => ['X-Stream-Error', text]),
      ['X-Error-Code', 'ERR_IPFS']
    ])
  })

  it('relay node errors and report when the node is down', async () => {
    await using served = await serveProxy()
    served.node.on('block/put', (request, response) => {
      request.resume().on('end', () => response.writeHead(418).end('no'))
    })
    const refused = await served.send('block/put?pin=true', upload('x'))
    expect(refused).toMatchObject({ status: 418, body: 'no' })
    expect(header(refused, 'server')).toMatch(/^ipfs-cluster/)
    const address = hostAndPort(served.node)
    await served.node[Symbol.asyncDispose]()
    const { status, body } = await served.send('block/put?pin=true', upload('x'))
    expect(status).toBe(500)
    expect(JSON.parse(body)).toMatchObject({ Message: `dial tcp ${address}: connect: connection refused` })
  })

  it('send an error if the node disconnects', async () => {
    await using served = await serveProxy()
    served.node.on('block/put', (request, response) => {
      request.resume().on('end', () => {
        response.write(`{"Key":"${HELLO}","Size":6}\n`)
        setImmediate(() => response.destroy())
      })
    })
    const { trailers } = await served.send('block/put?pin=true', upload('x'))
    expect(trailers?.map(([name]) => name)).toEqual(['X-Stream-Error', 'X-Error-Code'])
  })
})

describe('several arguments', () => {
  it.each([
    ['the query', `?arg=${HELLO}&arg=${OTHER}`, {}],
    ['the path and the query', `/${HELLO}?arg=${OTHER}`, {}],
    ['the query and the body', `?arg=${HELLO}`, upload(`${OTHER}\r\n`)],
    ['the body', '', upload(`${HELLO}\n${OTHER}`)]
  ])('in %s are all pinned and unpinned', async (_place, target, body) => {
    await using served = await serveProxy()
    const pins = { status: 200, body: `{"Pins":["${HELLO}","${OTHER}"]}\n` }
    expect(await served.send(`pin/add${target}`, body)).toMatchObject(pins)
    expect(served.cluster.stored.size).toBe(2)
    expect(await served.send(`pin/rm${target}`, body)).toMatchObject(pins)
    expect(served.cluster.stored.size).toBe(0)
  })

  it('are processed up to the first failure, which the error names', async () => {
    await using served = await serveProxy()
    put(served, HELLO)
    expect(await served.send(`pin/ls?stream&arg=${HELLO}&arg=${OTHER}`)).toMatchObject({
      body: `{"Cid":"${HELLO}","Type":"recursive"}\n`,
      trailers: [
        ['X-Stream-Error', `Error: path '${OTHER}' is not pinned`],
        ['X-Error-Code', 'ERR_NOT_PINNED']
      ]
    })
    const { status, body } = await served.send(`pin/rm?arg=${HELLO}&arg=${OTHER}`)
    expect([status, body]).toEqual([500, expect.stringContaining(`argument 2 of 2 (/ipfs/${OTHER})`)])
  })
})

describe('every command', () => {
  it.each([
    ['pin/ls/', 'invalid path'],
    [`pin/add/?arg=${HELLO}`, 'invalid path'],
    [`pin/add?arg=${HELLO}&arg=typo`, 'typo'],
    [`pin/add?arg=${HELLO}&recursive=no`, 'recursive'],
    [`pin/add?arg=${HELLO}&name=a&n=b`, 'name'],
    [`pin/add?arg=${HELLO}&name=a;b`, 'name'],
    [`pin/add?arg=${HELLO}&enc=xml`, 'encoding'],
    [`pin/add?arg=${HELLO}&cid-base=none`, 'cid-base'],
    [`pin/add?arg=${HELLO}&timeout=soon`, 'timeout'],
    [`pin/update?arg=${HELLO}&arg=${OTHER}&arg=${OTHER}`, 'got 3']
  ])('refuses %s before it changes anything', async (target, cause) => {
    await using served = await serveProxy()
    const { status, body } = await served.send(target)
    expect(status).toBeGreaterThanOrEqual(400)
    expect(body).toContain(cause)
    expect(served.cluster.calls).toEqual([])
  })

  it('ends after its timeout', async () => {
    await using served = await serveProxy()
    served.cluster.resolve = async (_path, options?: { signal: AbortSignal }) => {
      await once(options!.signal, 'abort')
      throw options!.signal.reason
    }
    const { status, body } = await served.send('pin/add?arg=/ipns/example.org&timeout=1ms')
    expect([status, body]).toEqual([500, expect.stringContaining('context deadline exceeded')])
  })

  it.each(['pin/ls?stream', 'repo/gc', 'block/put?pin', 'dag/put?pin'])(
    'uses an error status if %s fails before its first line',
    async (target) => {
      await using served = await serveProxy()
      const { cluster, node } = served
      cluster.failures.set('pin', new Error('disk failure'))
      cluster.streams.set('listStored', () => {
        throw new Error('disk failure')
      })
      cluster.members.repoGc = async function* () {
        yield { peer: 'p', peername: '', keys: [], error: 'disk failure' }
      }
      node.on('block/put', (request, response) => request.resume().on('end', () => response.end(`{"Key":"${HELLO}"}`)))
      node.on('dag/put', (request, response) => {
        response.writeHead(200, { Trailer: 'X-Stream-Error' }).addTrailers({ 'X-Stream-Error': 'disk failure' })
        request.resume().on('end', () => response.end())
      })
      const { status, body } = await served.send(target, upload('x'))
      expect([status, body]).toEqual([500, expect.stringContaining('disk failure')])
    }
  )

  it('that does not pin reaches the node with all arguments and options', async () => {
    await using served = await serveProxy()
    const targets = Object.entries(RELAYED_COMMANDS).map(
      ([command, options]) => `${command}?arg=a&arg=b&${options.replaceAll(' ', '=1&')}`
    )
    targets.push('block/put?pin=0', 'dag/put', 'dag/import?pin-roots=F')
    for (const target of targets) await served.send(target)
    expect(served.node.requests.map(({ url }) => url)).toEqual(targets.map((target) => `/api/v0/${target}`))
    expect(served.cluster.calls).toEqual([])
  })

  it('is refused while a node that requires credentials is down', async () => {
    await using served = await serveProxy({ nodeAuthSecret: 'bearer:peer' })
    await served.node[Symbol.asyncDispose]()
    expect((await served.send(`pin/add?arg=${HELLO}`)).status).toBe(502)
    expect(served.cluster.calls).toEqual([])
  })
})
