import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { request } from 'node:http'
import type { ClientRequest, IncomingMessage } from 'node:http'
import { buffer, text } from 'node:stream/consumers'
import { parseCid } from '@ipfs-cluster/api'
import { encodeCarHeader } from '@ipfs-cluster/dag'
import { READ_COMMANDS } from '@ipfs-cluster/ipfs-node/content'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import type { Session } from '@ipfs-cluster/testing/http/access/served-peer'
import { send } from '@ipfs-cluster/testing/http/raw-client'
import { until } from '@ipfs-cluster/testing/until'
import { describe, expect, it } from '@jest/globals'
import { create } from 'kubo-rpc-client'
import type { KuboRPCClient } from 'kubo-rpc-client'
import { FRIEND } from '../proxy/fake-node.ts'
import { header, serveProxy } from '../proxy/serve-proxy.ts'

const served = new ServedPeer()

const CLOSED = { basicAuthCredentials: { root: 'secret' }, nodeAuthSecret: 'bearer:peer' }
const UPLOADS = ['add', 'block/put?pin=true', 'dag/put?pin=true', 'dag/import']

/** The CID of a block that no node has. */
const ABSENT = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'

function clientOf(session: Session): KuboRPCClient {
  return create({ url: session.url('proxy'), headers: { authorization: session.authorization } })
}

async function newCar(bytes: number): Promise<Buffer> {
  const ipfs = clientOf(served.root)
  return buffer(ipfs.dag.export((await ipfs.add(randomBytes(bytes), { pin: false })).cid))
}

/** Sends the start of an upload, and keeps it open. */
function startUpload(session: Session, command: string, start: Uint8Array): ClientRequest {
  const headers = { authorization: session.authorization, 'content-type': 'multipart/form-data; boundary=BOUNDARY' }
  const upload = request(`${session.url('proxy')}/api/v0/${command}`, { method: 'POST', headers, agent: false })
  upload.write('--BOUNDARY\r\nContent-Disposition: form-data; name="file"; filename="file"\r\n\r\n')
  upload.write(start)
  // The peer can close the connection while data is still queued.
  upload.on('error', () => {})
  return upload
}

async function statusOf(upload: ClientRequest): Promise<number | undefined> {
  const [response] = (await once(upload, 'response')) as [IncomingMessage]
  upload.destroy()
  return response.statusCode
}

it('serves kubo-rpc-client with the token of a user', async () => {
  const user = await served.user({ maxBytes: 1e6 })
  const ipfs = clientOf(user)
  const pins = (): Promise<string[]> => Array.fromAsync(ipfs.pin.ls(), ({ cid }) => cid.toString())
  expect(await ipfs.version()).toHaveProperty('version')
  const { cid } = await ipfs.add({ path: 'a.txt', content: 'hello' }, { wrapWithDirectory: true })
  expect(await text(ipfs.cat(`${cid.toString()}/a.txt`))).toBe('hello')
  expect(await text(ipfs.get(cid))).toContain('hello')
  const car = await buffer(ipfs.dag.export(cid))
  await ipfs.pin.rm(cid)
  expect(await pins()).toEqual([])
  expect(await Array.fromAsync(ipfs.dag.import([car]))).toMatchObject([{ root: { pinErrorMsg: '' } }])
  const [file] = await Array.fromAsync(ipfs.ls(cid))
  expect(file).toMatchObject({ name: 'a.txt', size: 5 })
  const others = [
    await ipfs.pin.add(file!.cid),
    await ipfs.block.put(randomBytes(9), { pin: true, format: 'raw' }),
    await ipfs.dag.put({ a: 1 }, { pin: true })
  ]
  expect((await pins()).sort()).toEqual([cid, ...others].map(String).sort())
  expect((await user.rest('GET /requests')).lines).toHaveLength(4)
  await expect(ipfs.config.getAll()).rejects.toThrow('lacks the permission admin:write')
})

it.each(READ_COMMANDS)('responds to %s for own content, in either CID version, as the node does', async (command) => {
  const user = await served.user()
  for (const version of [0, 1]) {
    const query = `add?cid-version=${version}&raw-leaves=false&chunker=size-10&mtime=1`
    const cid = parseCid((await user.proxy(query, randomBytes(15).toString('hex'))).lines[0].Hash)
    for (const each of [cid.toV0(), cid.toV1()]) {
      const request = `${command}?arg=/ipfs/${each.toString()}`
      expect(await user.proxy(request).then(({ status, text }) => [status, text])).toEqual([
        200,
        (await served.root.proxy(request)).text
      ])
      expect((await user.rest(`GET /content/${each.toString()}`)).status).toBe(200)
    }
  }
})

describe('a token for uploads', () => {
  it.each(['add-only', 'deploy'] as const)(
    'with the scope %s keeps the name of a pin that it uploads again',
    async (scope) => {
      const user = await served.user()
      const job = served.session(
        `Bearer ${(await served.cluster.access.createToken({ user: user.name, scope })).token}`
      )
      const car = await newCar(100)
      const cid = (await job.proxy('dag/import', Uint8Array.from(car))).lines[0].Root.Cid['/']
      await user.rest(`POST /pins/${cid}?name=mine`)
      expect((await job.proxy('dag/import', Uint8Array.from(car))).status).toBe(200)
      await job.rest(`POST /pins/${cid}?name=other&expire-in=1h`)
      for (const command of UPLOADS.slice(0, 3)) expect((await job.proxy(command, '{"a":2}')).status).toBe(200)
      expect((await user.rest(`GET /allocations/${cid}`)).lines).toMatchObject([
        { name: 'mine', expire_at: '0001-01-01T00:00:00Z' }
      ])
    }
  )

  it('with the scope deploy pins and queries only what its user has uploaded', async () => {
    const job = await served.user({}, { scope: 'deploy' })
    const [file, root] = (await job.proxy('add?wrap-with-directory=true', 'site')).lines.map(
      ({ Hash }) => Hash as string
    )
    const attempts = async (cid: string): Promise<number[]> => [
      (await job.pinsvc('POST /pins', { cid, name: 'release' })).status,
      (await job.proxy(`pin/add?arg=${cid}`)).status,
      (await job.rest(`POST /pins/${cid}`)).status,
      (await job.rest(`POST /pins/${cid}?keep=true`)).status,
      (await job.rest('PUT /aliases/www', { target: cid })).status
    ]
    for (const cid of [root!, file!]) expect(await attempts(cid)).toEqual([202, 200, 200, 200, 200])
    expect(await attempts(ABSENT)).toEqual([403, 403, 403, 403, 403])
    expect((await job.rest('PUT /aliases/www', { target: '/ipns/example.com' })).status).toBe(403)
    const { results } = (await job.pinsvc(`GET /pins?cid=${root}&status=queued,pinning,pinned`)).lines[0]
    const queries = [
      job.pinsvc(`GET /pins/${results[0].requestid}`),
      job.rest(`GET /pins/${root}`),
      job.proxy(`pin/ls?arg=${root}`)
    ]
    for (const query of queries) expect((await query).status).toBe(200)
    const others = [
      job.pinsvc('GET /pins'),
      job.rest('GET /pins?limit=5'),
      job.proxy('pin/ls?stream=true'),
      job.rest(`DELETE /pins/${root}`),
      job.proxy(`pin/update?arg=${root}&arg=${file}`)
    ]
    for (const other of others) expect((await other).status).toBe(403)
  })

  it('with the scope deploy cannot hide the name of a pin behind a second request', async () => {
    const job = await served.user({}, { scope: 'deploy' })
    const { cid } = (await job.add('named', 'name=first')).lines[0]
    expect((await job.pinsvc('POST /pins', { cid, name: 'second' })).lines[0].pin.name).toBe('first')
  })

  it('with the scope deploy gets the status 400 for an invalid alias', async () => {
    const job = await served.user({}, { scope: 'deploy' })
    for (const query of ['alias=BAD', 'alias=www&keep=401', 'alias=www&expire-in=1h'])
      expect((await job.add('one', query)).status).toBe(400)
  })

  it('with the scope deploy cannot lower the kept versions of an alias', async () => {
    const job = await served.user({}, { scope: 'deploy' })
    const { cid } = (await job.add('one', 'alias=www&keep=3')).lines[0]
    expect((await job.add('two', 'alias=www&keep=2')).text).toContain('cannot lower keep from 3 to 2')
    expect((await job.rest('PUT /aliases/www', { target: cid, keep: 1 })).status).toBe(403)
    expect((await job.add('two', 'alias=www&keep=4')).status).toBe(200)
  })
})

describe('isolation', () => {
  it('lists only the pins and names of the user', async () => {
    const alice = await served.user()
    const bob = await served.user()
    await alice.proxy('add?pin-name=MARKED', 'foreign')
    const [{ Hash: cid }] = (await alice.proxy('add?pin-name=MARKED&meta-MARKED=1', 'common')).lines
    await served.root.proxy(`pin/add?arg=${cid}&name=MARKED`)
    await bob.proxy(`pin/add?arg=${cid}`)
    for (const query of ['', `&arg=${cid}`])
      expect((await bob.proxy(`pin/ls?names=true${query}`)).lines).toEqual([{ Keys: { [cid]: { Type: 'recursive' } } }])
    expect((await bob.proxy('pin/ls?name=MARKED')).lines).toEqual([{ Keys: {} }])
  })

  it.each([
    ...READ_COMMANDS.flatMap((command): [string, number][] => [
      [`${command}?arg=CID`, 403],
      [`${command}?arg=OWN&%61rg=/ipfs/CID`, 403]
    ]),
    ['cat?arg=/ipfs/OWN/../CID', 403],
    ['cat?arg=CID&offline=true', 403],
    ['cat?arg=/ipns/CID', 403],
    ['cat?arg=OWN;arg=CID', 400],
    ['pin/ls?arg=CID', 500],
    ['pin/rm?arg=CID', 500],
    ['pin/update?arg=CID&arg=OWN', 500]
  ])('responds to %s for a foreign CID as for an absent one', async (command, status) => {
    const alice = await served.user()
    const bob = await served.user()
    const foreign = (await alice.add('private')).lines[0].cid
    const own = (await bob.add('own')).lines[0].cid
    const respond = async (cid: string): Promise<unknown[]> => {
      const result = await bob.proxy(command.replace('CID', cid).replace('OWN', own))
      return [result.status, result.text.replaceAll(cid, 'CID')]
    }
    expect(await respond(foreign)).toEqual([status, (await respond(ABSENT))[1]])
    expect((await alice.proxy(`cat?arg=${foreign}`)).text).toBe('private')
    expect((await bob.proxy(`cat?arg=${own}`, foreign)).text).toContain('pass the paths as arguments')
  })
})

it.each([
  'POST /api/v0/pin/ls/',
  'POST /api/v0/pin%2Fls',
  'POST /api/v0//pin/ls',
  'POST //api/v0/version',
  'POST /api/v0/version/deps',
  'POST /api/v0/version/../config/show',
  'POST /api/v0/cat/bafkqaalb',
  'POST /api/v0/%63at',
  'POST /api/v0/%',
  'POST http://localhost/api/v0/version',
  'POST /api/v0/block/put',
  'POST /api/v0/dag/put?pin=false&pin=true',
  'POST /api/v0/dag/import?pin-roots=false',
  'GET /debug/pprof/',
  ...['GET', 'PUT', 'DELETE', 'HEAD', 'OPTIONS'].map((method) => `${method} /api/v0/pin/add?arg=bafkqaalb`)
])('refuses %s for a user without calling the node', async (line) => {
  await using proxy = await serveProxy(CLOSED)
  proxy.cluster.access = served.cluster.access
  const [method, path] = line.split(' ')
  const { authorization } = await served.user()
  expect((await send(proxy.target, { method, path, headers: { authorization } })).status).toBe(403)
  expect(proxy.node.requests).toEqual([])
})

describe('credentials', () => {
  it.each([
    ['a closed proxy sends those of the peer', CLOSED, 'Bearer peer'],
    ['a closed proxy sends none if the peer has none', { ...CLOSED, nodeAuthSecret: '' }, undefined],
    ['an open proxy sends none in place of a token', { ...CLOSED, basicAuthCredentials: null }, undefined]
  ])('%s', async (_, init, expected) => {
    await using proxy = await serveProxy(init)
    proxy.cluster.access = served.cluster.access
    const { token } = await served.user({ role: 'admin' })
    const logins = [`Bearer ${token}`, `Basic ${btoa(`x:${token}`)}`]
    for (const authorization of init.basicAuthCredentials ? [...logins, served.root.authorization] : logins) {
      const headers = { authorization, 'content-type': 'multipart/form-data; boundary=b' }
      for (const command of ['id', 'repo/stat', 'block/put', 'dag/import'])
        await proxy.send(`${command}?api-auth=${token}&pin=true`, { headers, body: '--b--\r\n' })
    }
    const { requests } = proxy.node
    expect(requests.map(({ url }) => url)).toContain('/api/v0/id?pin=true')
    expect(new Set(requests.map(({ headers }) => headers.authorization))).toEqual(new Set([expected]))
    expect(JSON.stringify(requests)).not.toContain(token)
  })

  it('restrict a user on an open proxy', async () => {
    await using proxy = await serveProxy()
    proxy.cluster.access = served.cluster.access
    const { authorization } = await served.user()
    expect((await proxy.send('id', { headers: { authorization } })).status).toBe(403)
    expect((await proxy.send('id', { headers: { authorization: authorization.slice(0, -1) } })).status).toBe(401)
    expect(proxy.node.requests).toEqual([])
  })

  it('are not needed for a CORS preflight, which is not relayed', async () => {
    await using proxy = await serveProxy(CLOSED)
    for (const origin of [FRIEND, 'http://other.example']) {
      const headers = {
        origin,
        'access-control-request-method': 'POST',
        'access-control-request-headers': 'authorization'
      }
      const response = await proxy.send('shutdown', { method: 'OPTIONS', headers })
      expect([response.status, header(response, 'access-control-allow-headers')]).toEqual([204, 'authorization'])
      expect(header(response, 'access-control-allow-origin')).toBe(origin === FRIEND ? FRIEND : undefined)
    }
    expect(JSON.stringify(proxy.node.requests)).not.toContain('shutdown')
  })
})

it('audits a relayed command without its arguments', async () => {
  const admin = await served.user({ role: 'admin' })
  await admin.proxy('swarm/peers?arg=secret')
  await until(() => served.audited.at(-1)?.caller.user === admin.name)
  expect(served.audited.at(-1)).toMatchObject({ operation: 'ipfs-command', target: '/api/v0/swarm/peers', status: 200 })
})

it('ends a relayed stream when its token is revoked', async () => {
  await using proxy = await serveProxy(CLOSED)
  proxy.cluster.access = served.cluster.access
  proxy.node.on('log/tail', (_request, response) => void response.write('line\n'))
  const { authorization, id } = await served.user({ role: 'admin' })
  const url = `http://127.0.0.1:${proxy.target.port}/api/v0/log/tail`
  const response = await fetch(url, { method: 'POST', headers: { authorization } })
  await served.cluster.access.revokeToken(id)
  await expect(response.text()).rejects.toThrow('terminated')
})

describe('uploads', () => {
  it.each(UPLOADS)('cuts off %s at the quota', async (command) => {
    const user = await served.user({ maxBytes: 100_000 })
    expect(await statusOf(startUpload(user, command, await newCar(3_000_000)))).toBe(403)
    expect((await user.rest('GET /requests')).status).toBe(204)
    expect(served.audited.filter(({ caller }) => caller.user === user.name)).toMatchObject([{ status: 403 }])
    expect((await user.proxy('block/put?pin=true', randomBytes(90_000))).status).toBe(200)
    expect((await user.proxy('block/put?pin=true', randomBytes(90_000))).status).toBe(403)
  })

  it('pins no block of an upload that exceeds the quota', async () => {
    const user = await served.user({ maxBytes: 500_000 })
    const blocks = Array.from({ length: 6 }, () => randomBytes(100_000))
    expect(await user.proxy('block/put?pin=true', ...blocks)).toMatchObject({
      status: 403,
      text: expect.stringContaining('quota exceeded')
    })
    expect((await user.rest('GET /requests')).status).toBe(204)
  })

  it.each([
    ['block/put?pin=true&cid-codec=dag-cbor', 'malformed'],
    ['block/put?pin=true&format=v0', 'malformed'],
    ['dag/put?pin=true', '{"unknown codec":{"/":"bagiacaaa"}}']
  ])('refuses %s of a block that no node can pin', async (command, block) => {
    const user = await served.user()
    for (const session of [user, served.root]) {
      expect((await session.proxy(command, Buffer.from(block))).text).toContain('cannot pin the block: cannot decode')
    }
    expect((await user.rest('GET /requests')).status).toBe(204)
  })

  it('does not make the node complete a partial CAR', async () => {
    const user = await served.user()
    const root = await clientOf(served.root).dag.put({ link: parseCid(ABSENT) })
    const { lines } = await user.proxy('dag/import', Uint8Array.from(encodeCarHeader([root])))
    expect(lines).toMatchObject([{ Root: { PinErrorMsg: expect.stringContaining('Upload all blocks') } }])
    expect((await user.rest('GET /requests')).status).toBe(204)
  })

  it('ends an upload when its user is removed', async () => {
    const user = await served.user({ maxBytes: 100_000 })
    const status = statusOf(startUpload(user, 'block/put?pin=true', randomBytes(60_000)))
    // A round trip, so that the upload is running by now.
    await user.proxy('version')
    await served.cluster.access.removeUser(user.name)
    expect(await status).toBe(401)
  })
})
