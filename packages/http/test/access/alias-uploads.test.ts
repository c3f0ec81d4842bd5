/** The guards of an upload to an alias: a stolen token, overlapping runs, encryption, and a full quota. */
import { randomBytes, randomUUID } from 'node:crypto'
import { AGE_VERSION_LINE, defaultAddParams, INDEX_NAME, parseCid } from '@ipfs-cluster/api'
import { cborBlock, encodeCarHeader, encodeSectionHeader, rawBlock } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import type { Result, Session } from '@ipfs-cluster/testing/http/access/served-peer'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it, jest } from '@jest/globals'
import type { CID } from 'multiformats/cid'

const served = new ServedPeer()

const DAY = 86_400_000

afterEach(() => void jest.restoreAllMocks())

const ciphertext = (): string => AGE_VERSION_LINE + randomUUID()
const read = async (session: Session, name = 'home') => (await session.rest(`GET /aliases/${name}`)).lines[0]

async function add(session: Session, query = '', content: string = randomUUID()): Promise<string> {
  const { text, lines } = await session.add(content, `alias=home&${query}`)
  const { cid } = lines.at(-1)
  if (cid === undefined) throw new Error(text)
  await until(async () => (await read(session)).cid === cid)
  return cid
}

function carOf(blocks: readonly Block[]): Uint8Array<ArrayBuffer> {
  const sections = blocks.flatMap(({ cid, data }) => [encodeSectionHeader(cid.bytes, data.length), data])
  return Buffer.concat([encodeCarHeader([blocks.at(-1)!.cid]), ...sections])
}

function upload(
  session: Session,
  query: string,
  files: Record<string, string | Uint8Array<ArrayBuffer>>
): Promise<Result> {
  const form = new FormData()
  for (const [name, content] of Object.entries(files)) form.append('file', new Blob([content]), name)
  return session.rest(`POST /add?stream-channels=false&${query}`, form)
}

async function deployToken({ name }: { name: string }): Promise<Session> {
  return served.session(`Bearer ${(await served.cluster.access.createToken({ user: name, scope: 'deploy' })).token}`)
}

/** Moves the clock of the peer, which runs in this process. */
function shiftClock(days: number): void {
  jest.restoreAllMocks()
  const now = Date.now.bind(Date)
  jest.spyOn(Date, 'now').mockImplementation(() => now() + days * DAY)
}

describe('a deploy token', () => {
  it('can neither lower a rule nor remove a version', async () => {
    const owner = await served.user()
    const thief = await deployToken(owner)
    await add(owner, 'keep=2&keep-daily=2&keep-weekly=2&keep-monthly=2&keep-yearly=2')
    const cid = await add(thief)
    const results = [
      ...['keep=1', 'keep-daily=0', 'keep-weekly=1', 'keep-monthly=1', 'keep-yearly=1'].map((query) =>
        thief.add('x', `alias=home&${query}`)
      ),
      thief.rest('PUT /aliases/home', { target: cid, keep_daily: 0 }),
      thief.rest('PATCH /aliases/home', { keep: 1 }),
      thief.rest('DELETE /aliases/home/versions/1'),
      thief.rest('DELETE /aliases/home'),
      thief.rest(`GET /content/${cid}`)
    ]
    expect((await Promise.all(results)).filter(({ status }) => status !== 403)).toEqual([])
  })

  it('cannot choose the day of a version, nor make it win against later runs', async () => {
    const owner = await served.user()
    await add(owner)
    const thief = await deployToken(owner)
    await add(thief, `run=${'9'.repeat(15)}-${'9'.repeat(15)}`)
    await thief.add('backdated', 'alias=home&run=0-1')
    await add(owner)
    for (const { created } of (await read(owner)).versions)
      expect(Math.abs(Date.parse(created) - Date.now())).toBeLessThan(DAY)
  })

  it('omits the blocks of its alias and of its own uploads, and learns nothing of others', async () => {
    const owner = await served.user()
    const job = await deployToken(owner)
    const [kept, sent, foreign, absent] = Array.from({ length: 4 }, () => rawBlock(randomBytes(9))) as [
      Block,
      Block,
      Block,
      Block
    ]
    const send = (session: Session, query: string, ...blocks: Block[]) =>
      upload(session, `format=blocks&${query}`, { car: carOf(blocks) })
    await send(owner, 'alias=home', kept, cborBlock([kept.cid]))
    await send(owner, '', foreign)
    await send(job, 'alias=other', sent)
    const cids = [kept, sent, foreign, absent].map(({ cid }) => cid.toString())
    for (const query of ['alias=home', `alias=home&holders=${served.cluster.peerId}`])
      expect((await job.rest(`POST /add/missing?${query}`, { cids })).lines[0].missing).toEqual([2, 3])
    expect((await job.rest('POST /add/missing', { cids })).status).toBe(403)

    const link = async (cid: CID): Promise<string> => {
      const { status, text } = await send(job, 'alias=home', cborBlock([kept.cid, sent.cid, cid]))
      return `${status} ${text.replace(cid.toString(), '')}`
    }
    expect(await link(foreign.cid)).toBe(await link(absent.cid))
    expect(await link(foreign.cid)).toMatch(/^422/)
    expect(await link(kept.cid)).toMatch(/^200/)
  })
})

it('stamps each version by the clock of its moment, so that one wrong time costs one day', async () => {
  const owner = await served.user()
  const cids: string[] = []
  for (const day of [1, 2, 3000, 3, 4, 4]) {
    shiftClock(day)
    cids.push(await add(owner, 'keep=1&keep-daily=4'))
  }
  const listed = async (): Promise<number[]> =>
    (await read(owner)).versions.map(({ cid }: { cid: string }) => cids.indexOf(cid))
  await until(async () => (await listed()).length === 4)
  expect(await listed()).toEqual([5, 3, 2, 1])
})

it('audits and limits the queries for blocks', async () => {
  const user = await served.user()
  const cids = Array.from({ length: 1000 }, () => 'bafkqaaa')
  const query = (): Promise<Result> => user.rest(`POST /add/missing?holders=${served.cluster.peerId}`, { cids })
  await query()
  expect(served.audited.at(-1)).toMatchObject({ operation: 'query-blocks', caller: { user: user.name } })
  const waiting = new AbortController()
  const { missingBlocks } = served.cluster.as({ api: 'library', user: user.name, role: 'user' })
  const params = { ...defaultAddParams(), holders: [] }
  const burst = Array.from({ length: 200 }, () => missingBlocks(cids.map(parseCid), params, waiting))
  await expect(Promise.all(burst)).rejects.toMatchObject({ code: 'ERR_RATE_LIMIT' })
  waiting.abort()
})

it('has the right sizes, whether it derives them from the base or counts again', async () => {
  const owner = await served.user()
  const large = rawBlock(randomBytes(100_000))
  const errors: unknown[] = []
  for (let i = 0; i < 4; i++) {
    const leaves = [large, rawBlock(randomBytes(1000))]
    const blocks = [...leaves.slice(Math.min(i, 1)), cborBlock(leaves.map(({ cid }) => cid))]
    await upload(owner, 'format=blocks&alias=home', { car: carOf(blocks) })
    const [{ size, added_bytes: added }] = (await read(owner)).versions
    const rest = 1000 + blocks.at(-1)!.data.length
    errors.push([size - 100_000 - rest, i === 0 ? 0 : added - rest])
  }
  expect(errors).toEqual(Array.from({ length: 4 }, () => [0, 0]))
})

describe('of overlapping runs', () => {
  const start = async (session: Session): Promise<string> =>
    (await session.rest('POST /aliases/home/runs')).lines[0].run

  it.each(['changed', 'unchanged'])(
    'the later one wins with %s content, and the other is a previous version',
    async (kind) => {
      const owner = await served.user()
      await add(owner, 'keep=9', 'monday')
      const slow = await start(owner)
      await until(async () => (await start(owner)) !== slow)
      const current = await add(owner, '', kind === 'changed' ? randomUUID() : 'monday')
      const { cid, warning } = (await owner.add(randomUUID(), `alias=home&keep=1&run=${slow}`)).lines.at(-1)
      expect(warning).toContain('previous version')
      await until(async () => (await read(owner)).versions[1].state === 'previous')
      expect(await read(owner)).toMatchObject({ cid: current, keep: 9 })
      expect((await read(owner)).versions[1].cid).toBe(cid)
    }
  )
})

describe('plaintext', () => {
  /** True if the peer has pinned the content, or its IPFS node would serve it. */
  async function isStored(block: Block): Promise<boolean> {
    const { status } = await served.root.proxy(`block/get?offline=true&arg=${block.cid.toString()}`)
    return status === 200 || served.cluster.state.has(block.cid)
  }

  const APIS: Record<string, (session: Session, query: string, block: Block, text: string) => Promise<Result>> = {
    'a file': (session, query, _, text) => upload(session, `cid-version=1&${query}`, { file: text }),
    'a file beside a manifest': (session, query, _, text) =>
      upload(session, `cid-version=1&wrap-with-directory=true&${query}`, { [INDEX_NAME]: ciphertext(), file: text }),
    'a CAR file': (session, query, block) => upload(session, `format=car&${query}`, { car: carOf([block]) }),
    blocks: (session, query, block) => upload(session, `format=blocks&${query}`, { car: carOf([block]) })
  }
  const PROXIED: typeof APIS = {
    add: (session, _, __, text) => session.proxy('add?cid-version=1', text),
    'block/put': (session, _, __, text) => session.proxy('block/put?pin=true', text),
    'dag/import': (session, _, block) => session.proxy('dag/import', carOf([block]))
  }

  async function expectRefusal(send: (typeof APIS)[string], session: Session, query: string): Promise<void> {
    const text = `salary ${randomUUID()}`
    const block = rawBlock(Buffer.from(text))
    expect((await send(session, query, block, text)).text).toMatch(/add --encrypt/)
    expect(await isStored(block)).toBe(false)
  }

  it.each(Object.entries(APIS))(
    'is refused as %s in an encrypted alias, also from an administrator',
    async (_, send) => {
      const owner = await served.user()
      const cid = await add(owner, '', ciphertext())
      for (const session of [owner, served.root]) await expectRefusal(send, session, `alias=${owner.name}:home`)
      expect(await read(owner)).toMatchObject({ encrypt: true, versions: [{ cid }] })
    }
  )

  it.each(Object.entries({ ...APIS, ...PROXIED }))('is refused as %s from a user who must encrypt', async (_, send) => {
    for (const role of ['user', 'operator'] as const)
      await expectRefusal(send, await served.user({ role, encrypt: true }), '')
  })

  it('is refused in a new alias of such a user, who can still add age files and pin by CID', async () => {
    const user = await served.user({ encrypt: true })
    await expectRefusal(APIS['a file']!, served.root, `alias=${user.name}:new`)
    expect((await upload(user, '', { file: ciphertext() })).status).toBe(200)
    expect((await upload(user, 'format=car', { car: carOf([rawBlock(Buffer.from(ciphertext()))]) })).status).toBe(200)
    expect((await user.rest('POST /pins/bafkqaalb')).status).toBe(200)
  })

  it('is refused by its CID and in a rollback, until the owner turns the rule off', async () => {
    const owner = await served.user()
    await add(owner)
    const { cid } = (await served.root.add(ciphertext())).lines[0]
    await owner.rest('PUT /aliases/home', { target: cid })
    await until(async () => (await read(owner)).encrypt === true)
    expect((await owner.rest('PUT /aliases/home', { target: 'bafkqaale' })).status).toBe(403)
    expect(await served.cluster.state.has(parseCid('bafkqaale'))).toBe(false)
    expect((await owner.rest('POST /aliases/home/rollback', {})).status).toBe(403)
    expect((await (await deployToken(owner)).rest('PATCH /aliases/home', { encrypt: false })).status).toBe(403)
    await owner.rest('PATCH /aliases/home', { encrypt: false })
    expect((await owner.rest('POST /aliases/home/rollback', {})).status).toBe(200)
  })
})

describe('a full quota', () => {
  const content = (bytes: number): string => randomBytes(bytes / 2).toString('hex')

  it.each([{ maxBytes: 3100 }, { maxPins: 3 }])(
    'of %j names the way out, and a lower retention is one',
    async (quota) => {
      const owner = await served.user(quota)
      for (let i = 0; i < 3; i++) await add(owner, 'keep=30', content(1000))
      expect((await owner.add(content(1000), 'alias=home')).text).toMatch(/lower --keep, or run .*alias rm \S+:home@1-/)
      await add(owner, 'keep=2', content(1000))
      await until(async () => (await read(owner)).versions.length === 2)
    }
  )

  it('prunes nothing for an upload that does not fit anyway, or that fits already', async () => {
    const owner = await served.user({ maxBytes: 3100 })
    for (let i = 0; i < 2; i++) await add(owner, 'keep=30', content(1000))
    expect((await owner.add(content(2500), 'alias=home&keep=1')).text).toContain('quota exceeded')
    await owner.rest('PUT /aliases/home', { target: rawBlock(randomBytes(9)).cid.toString(), keep: 1 })
    expect(await read(owner)).toMatchObject({ keep: 30, versions: { length: 3 } })
  })
})
