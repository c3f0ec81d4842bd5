/** The table in docs/dev/decisions/0070-aliases.md: each operation against each state of a version, on a real peer. */
import { randomBytes, randomUUID } from 'node:crypto'
import { Readable } from 'node:stream'
import { parseCid } from '@ipfs-cluster/api'
import type { UserSettings } from '@ipfs-cluster/api'
import { rawBlock } from '@ipfs-cluster/dag'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import type { Result } from '@ipfs-cluster/testing/http/access/served-peer'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it } from '@jest/globals'

const served = new ServedPeer({}, { trashRetention: 3_600_000 })

const STATES = ['removed', 'failed', 'previous', 'current', 'pending'] as const
type State = (typeof STATES)[number]

/** CIDs without content. */
const unavailable: string[] = []

function newUnavailable(): string {
  unavailable.push(rawBlock(randomBytes(9)).cid.toString())
  return unavailable.at(-1)!
}

// Dozens of them would take up all workers of the pin tracker.
afterEach(() => Promise.all(unavailable.splice(0).map((cid) => served.root.rest(`DELETE /pins/${cid}?force=true`))))

/** The alias `home` of a new user, whose versions 1 to 5 have the {@link STATES}. */
async function fixture(settings: UserSettings = {}) {
  const user = await served.user(settings)
  const path = `/aliases/${user.name}:home`
  const read = async () => (await served.root.rest(`GET ${path}`)).lines[0]
  async function add(query = '', content: string = randomUUID()): Promise<string> {
    const { cid } = (await user.add(content, `alias=home&${query}`)).lines.at(-1)
    await until(async () => (await read()).cid === cid)
    return cid
  }
  const cids = {
    removed: await add('keep=9'),
    failed: await add(),
    previous: await add(),
    current: await add(),
    pending: newUnavailable()
  }
  await user.rest(`PUT ${path}`, { target: cids.pending })
  await user.rest(`DELETE ${path}/versions/1`)
  await served.root.rest(`DELETE /pins/${cids.failed}?force=true`)
  /** The present state of each of the five versions; `-` if the alias lacks it. */
  async function states(): Promise<string> {
    const { versions = [] }: { versions?: { version: string; state: string }[] } = await read()
    return STATES.map((_, i) => versions.find(({ version }) => version.startsWith(`${i + 1}-`))?.state ?? '-').join(' ')
  }
  expect(await states()).toBe(INITIAL)
  return { user, path, cids, add, read, states }
}

const INITIAL = '- failed previous current pending'

const numberOf = (state: State): number => STATES.indexOf(state) + 1

async function backUp(): Promise<string[]> {
  return (await Array.fromAsync(served.cluster.backup.create())).join('').trimEnd().split('\n')
}

async function restore(lines: readonly string[], user: string) {
  const input = Readable.from(lines.map((text, i) => ({ number: i + 1, text })))
  const results = await Array.fromAsync(served.cluster.backup.restore(input, { users: [user] }))
  return results.find(({ subject }) => subject === `alias:${user}:home`)
}

describe('add', () => {
  it('makes the current version a previous one, and keeps all others', async () => {
    const { add, states } = await fixture()
    await add()
    expect(await states()).toBe('- failed previous previous pending')
  })

  it.each<[State, number]>([
    ['pending', 4],
    ['current', 5],
    ['previous', 5],
    ['removed', 5]
  ])(
    'of the content of the %s version leaves %d versions, because only the newest one is repeated',
    async (state, count) => {
      const { user, path, cids, read } = await fixture()
      expect((await user.rest(`PUT ${path}`, { target: cids[state] })).status).toBe(200)
      expect((await read()).versions).toHaveLength(count)
    }
  )

  it('of unchanged content keeps the number, and records the success', async () => {
    const { add, read } = await fixture()
    await add('', 'same')
    const before = await read()
    await add('keep-daily=3', 'same')
    await until(async () => (await read()).last_success !== before.last_success)
    expect(await read()).toMatchObject({ version: before.version, keep: 9, keep_daily: 3, versions: { length: 5 } })
  })

  it('is refused while ten versions are pending, until one is removed', async () => {
    const { user, path, cids, read } = await fixture()
    const deploy = (): Promise<Result> => user.rest(`PUT ${path}`, { target: newUnavailable() })
    for (let i = 0; i < 9; i++) expect((await deploy()).status).toBe(200)
    expect(await user.add('more', 'alias=home')).toMatchObject({
      status: 409,
      text: expect.stringContaining('alias rm')
    })
    expect((await user.rest(`POST ${path}/rollback`, {})).status).toBe(200)
    await until(async () => (await read()).cid === cids.previous)
    await user.rest(`DELETE ${path}/versions/5`)
    expect((await deploy()).status).toBe(200)
  })
})

describe('prune', () => {
  it('removes the versions that ready ones have pushed out, and a dry run only lists them', async () => {
    const { user, path, add, states } = await fixture()
    const { versions } = (await user.rest(`PATCH ${path}?dry-run=true`, { keep: 1 })).lines[0]
    expect(versions.map((each: { kept_by: string[] }) => each.kept_by.join())).toEqual(['last', 'current,last', '', ''])
    for (const request of [`PATCH ${path}?dryrun=true`, `PUT ${path}?dry-run`, `DELETE ${path}?dry-run=true`])
      expect((await user.rest(request, { keep: 1 })).status).toBe(400)
    expect((await user.rest(`PUT ${path}?dry-run=true`, { target: 'bafkqaalb', keep: 1 })).status).toBe(200)
    expect(await states()).toBe(INITIAL)
    await user.rest(`PATCH ${path}`, { keep: 1 })
    await until(async () => (await states()) === '- - - current pending')
    await add()
    await until(async () => (await states()) === '- - - - -')
  })

  it('warns of a run that lowers a rule', async () => {
    const { user } = await fixture()
    expect((await user.add('lower', 'alias=home&keep=2')).text).toContain('lowers keep from 9 to 2')
  })

  it('applies a lower rule only with the replicas of its version, and not after a later request has set it', async () => {
    const { user, path, add, read } = await fixture()
    const content = randomUUID()
    await user.rest(`PUT ${path}`, { target: rawBlock(Buffer.from(content)).cid.toString(), keep: 1, keep_yearly: 2 })
    expect(await read()).toMatchObject({ keep: 9, keep_yearly: 2 })
    await add('keep=9')
    await served.root.add(content, 'cid-version=1')
    await until(async () => (await read()).versions[1].state === 'previous')
    await add()
    expect(await read()).toMatchObject({ keep: 9, versions: { length: 7 } })
  })

  it.each([{ keep: 0 }, { keep: 0, keep_daily: 0 }, { keep_daily: 401 }, { keep_daily: -1 }])(
    'refuses %j',
    async (rules) => {
      const { user, path, states } = await fixture()
      expect((await user.rest(`PATCH ${path}`, rules)).status).toBe(400)
      expect((await user.rest(`PUT ${path}`, { target: 'bafkqaalb', keep_yearly: 3, ...rules })).status).toBe(400)
      expect([await states(), (await user.rest(`GET ${path}`)).lines[0].keep_yearly]).toEqual([INITIAL, undefined])
    }
  )
})

it.each<[State, number]>([
  ['removed', 409],
  ['failed', 409],
  ['previous', 200],
  ['current', 200],
  ['pending', 409]
])('a rollback to the %s version has the status %d, and removes none', async (state, status) => {
  const { user, path, cids, read, states } = await fixture()
  expect((await user.rest(`POST ${path}/rollback`, { to: String(numberOf(state)) })).status).toBe(status)
  if (status === 200) await until(async () => (await read()).version.startsWith('6-'))
  expect((await read()).cid).toBe(cids[status === 200 ? state : 'current'])
  expect(await states()).toBe(status === 200 ? '- failed previous previous pending' : INITIAL)
})

it.each<[State, number, string]>([
  ['removed', 404, INITIAL],
  ['failed', 204, '- - previous current pending'],
  ['previous', 204, '- failed - current pending'],
  ['current', 409, INITIAL],
  ['pending', 204, '- failed previous current -']
])('removing the %s version has the status %d, and its number stays taken', async (state, status, after) => {
  const { user, path, add, read, states } = await fixture()
  expect((await user.rest(`DELETE ${path}/versions/${numberOf(state)}`)).status).toBe(status)
  expect(await states()).toBe(after)
  await add()
  expect((await read()).version).toMatch(/^6-/)
})

describe('undo', () => {
  it('returns a removed, a taken down and a pending version, of which none becomes current', async () => {
    const { user, path, cids, read, states } = await fixture()
    await user.rest(`DELETE ${path}/versions/5`)
    for (const cid of [cids.removed, cids.pending])
      expect((await user.rest(`POST /trash/${cid}/restore`)).status).toBe(200)
    await until(async () => (await served.root.rest(`POST /trash/${cids.failed}/restore`)).status === 200)
    expect(await states()).toBe('previous previous previous current pending')
    expect((await read()).versions[0].cid).toBe(cids.current)
    expect((await user.rest('GET /trash')).lines).toEqual([])
  })

  it.each<State>(['previous', 'current', 'pending'])(
    'of the %s version of a removed alias returns its history',
    async (state) => {
      const { user, path, cids, read, states } = await fixture()
      await user.rest(`PATCH ${path}`, { keep_monthly: 12 })
      await user.rest(`DELETE ${path}`)
      expect(await states()).toBe('- - - - -')
      expect((await user.rest(`POST /trash/${cids[state]}/restore`)).status).toBe(200)
      expect(await states()).toBe('- - previous current pending')
      expect(await read()).toMatchObject({ keep: 9, keep_monthly: 12 })
    }
  )

  it('merges a history whose content has other owners into that of a job that has run again', async () => {
    const { user, path, cids, add, read, states } = await fixture()
    await served.root.rest(`POST /pins/${cids.previous}`)
    await user.rest(`DELETE ${path}`)
    await (await served.user()).rest(`POST /pins/${cids.current}`)
    const newer = await add('keep=1')
    const listed = (await user.rest('GET /trash')).lines.map(({ cid }) => cid)
    expect(listed).toEqual(expect.arrayContaining([cids.previous, cids.current]))
    const results = await Promise.all(
      [cids.previous, cids.current, cids.pending].map((cid) => user.rest(`POST /trash/${cid}/restore`))
    )
    expect(results.map(({ status }) => status)).toEqual([200, 200, 200])
    expect(await states()).toBe('- - previous previous pending')
    expect(await read()).toMatchObject({ cid: newer, keep: 9 })
  })

  it('of a pruned version names it, and spares it', async () => {
    const { user, path, cids, add, read, states } = await fixture()
    await user.rest(`PATCH ${path}`, { keep: 1 })
    await until(async () => (await states()) === '- - - current pending')
    expect((await user.rest(`POST /trash/${cids.previous}/restore`)).lines[0].warning).toMatch(/removes 3-\w+ in a day/)
    await add()
    await until(async () => (await states()) === '- - previous - -')
    expect((await read()).versions[1].kept_by).toEqual(['restored'])
  })

  it('charges the versions as before, and reveals nothing to another user', async () => {
    const user = await served.user({ maxBytes: 1_000_000 })
    const usage = async (): Promise<number> => (await user.rest('GET /whoami')).lines[0].user.usage.bytes
    let content = randomBytes(300_000).toString('hex')
    const cids: string[] = []
    for (let i = 0; i < 4; i++) {
      content += randomBytes(1000).toString('hex')
      await served.root.rest(`PATCH /users/${user.name}`, { max_bytes: 2_000_000 })
      cids.push((await user.add(content, 'alias=home&chunker=size-2000')).lines.at(-1).cid)
    }
    await served.root.rest(`PATCH /users/${user.name}`, { max_bytes: 1_000_000 })
    const before = await usage()
    for (const path of ['/aliases/home/versions/2', '/aliases/home']) {
      expect((await user.rest(`DELETE ${path}`)).status).toBe(204)
      expect(await usage()).toBeLessThan(before)
      expect((await (await served.user()).rest(`POST /trash/${cids[1]}/restore`)).status).toBe(404)
      expect((await user.rest(`POST /trash/${cids[1]}/restore`)).status).toBe(200)
      expect(await usage()).toBe(before)
    }
  })

  it('is refused as a whole above the quota', async () => {
    const { user, path, cids, states } = await fixture()
    await user.rest(`DELETE ${path}`)
    await served.root.rest(`PATCH /users/${user.name}`, { max_bytes: 50 })
    expect((await user.rest(`POST /trash/${cids.current}/restore`)).text).toContain('the restore needs')
    expect(await states()).toBe('- - - - -')
  })
})

describe('the restore of a backup', () => {
  it('changes nothing in the alias that it has saved', async () => {
    const { user, states } = await fixture()
    expect(await restore(await backUp(), user.name)).toMatchObject({ outcome: 'present' })
    expect(await states()).toBe(INITIAL)
  })

  it.each([
    [false, '- failed previous current pending'],
    [true, '- failed previous previous pending']
  ])('returns a removed alias. The job has run again: %s', async (hasRun, after) => {
    const { user, path, add, read, states } = await fixture()
    await user.rest(`PATCH ${path}`, { keep_weekly: 4, encrypt: true })
    const backup = await backUp()
    await user.rest(`DELETE ${path}`)
    if (hasRun) await add('keep=1&keep-weekly=8')
    expect(await restore(backup, user.name)).toMatchObject({ outcome: 'restored' })
    expect(await states()).toBe(after)
    expect(await read()).toMatchObject({ keep: 9, keep_weekly: hasRun ? 8 : 4, encrypt: true })
  })

  it('lets no version without content push out another one', async () => {
    const { user, path, cids, add, read, states } = await fixture()
    await user.rest(`DELETE ${path}/versions/5`)
    const lost = newUnavailable()
    const lines = (await backUp()).map((line) => line.replaceAll(cids.current, lost))
    await add()
    await user.rest(`DELETE ${path}/versions/4`)
    await restore(lines, user.name)
    await user.rest(`PATCH ${path}`, { keep: 2 })
    expect(await states()).toBe('- - previous previous -')
    await served.cluster.holdings.refresh()
    expect((await read()).versions.slice(1)).toMatchObject([
      { reason: expect.stringContaining('too few replicas'), unavailable: true },
      { kept_by: ['last'] }
    ])
  })

  it('lists the versions that retention will still remove', async () => {
    const { user, path, add, states } = await fixture()
    await user.rest(`PATCH ${path}`, { keep: 2 })
    const backup = await backUp()
    await add()
    await until(async () => (await states()) === '- - - previous pending')
    expect((await restore(backup, user.name))?.reason).toMatch(/removes 3-\w+ in a day/)
    expect(await states()).toBe('- - previous previous pending')
  })
})

it('a share opens the live versions for reading, and neither the trash nor a removal', async () => {
  const { user, path, cids, states } = await fixture()
  const guest = await served.user()
  await user.rest(`PUT ${path}/shares/${guest.name}`, { write: true })
  const resolved = STATES.map((state) =>
    served.cluster
      .as({ api: 'library', user: guest.name, role: 'user' })
      .aliases.resolve(`${user.name}:home@${numberOf(state)}`)
  )
  expect(await Promise.all(resolved)).toEqual([
    undefined,
    undefined,
    ...[cids.previous, cids.current, cids.pending].map((cid) => parseCid(cid))
  ])
  expect((await guest.rest(`GET /content/@${user.name}:home@3`)).status).toBe(200)
  for (const request of [`DELETE ${path}`, `DELETE ${path}/versions/3`, `PATCH ${path}`])
    expect((await guest.rest(request, { keep: 1 })).status).toBe(403)
  expect((await guest.add('lower', `alias=${user.name}:home&keep=1`)).status).toBe(403)
  expect((await guest.rest(`POST /trash/${cids.removed}/restore`)).status).toBe(404)
  expect(await states()).toBe(INITIAL)
})

describe('the removal of the user', () => {
  it('keeps all versions', async () => {
    const { user, states } = await fixture()
    await served.cluster.access.removeUser(user.name)
    expect(await states()).toBe(INITIAL)
  })

  it('with unpin moves the alias to the trash, from which only an operator returns it', async () => {
    const { user, cids, states } = await fixture()
    const backup = await backUp()
    await served.cluster.access.removeUser(user.name, { unpin: true })
    expect(await restore(backup, user.name)).toMatchObject({ outcome: 'skipped' })
    expect(await states()).toBe('- - - - -')
    expect((await served.root.rest(`POST /trash/${cids.previous}/restore`)).status).toBe(200)
    expect(await states()).toBe('- - previous current pending')
  })
})
