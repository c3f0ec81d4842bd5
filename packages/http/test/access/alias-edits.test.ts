import { randomUUID } from 'node:crypto'
import { rawBlock } from '@ipfs-cluster/dag'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import type { Result, Session } from '@ipfs-cluster/testing/http/access/served-peer'
import { until } from '@ipfs-cluster/testing/until'
import { describe, expect, it, jest } from '@jest/globals'
import { Aliases } from '../../../core/src/operations/aliases/index.ts'

const served = new ServedPeer()

function formOf(files: Record<string, string>): FormData {
  const form = new FormData()
  for (const [path, text] of Object.entries(files))
    form.append('file', new Blob([text]), encodeURIComponent(`root/${path}`))
  return form
}

/** Requests for the alias with a name. */
function aliasOf(session: Session, name = 'home') {
  const url = `/aliases/${name}`
  return {
    upload: (files: Record<string, string>, query = '') =>
      session.rest(`POST /add?stream-channels=false&alias=${name}&${query}`, formOf(files)),
    put: (path: string, body: string | FormData, query = '') =>
      session.rest(`PUT ${url}/files?path=${encodeURIComponent(path)}${query}`, body),
    edit: (action: string, path: string, source?: string) =>
      session.rest(`POST ${url}/edits`, { action, path, source }),
    show: async () => (await session.rest(`GET ${url}`)).lines[0],
    read: async (path: string) => (await session.rest(`GET /content/@${name}/${path}`)).text
  }
}

const rootOf = ({ lines }: Result): string => lines[0].at(-1).cid

it.each(['', 'cid-version=1&chunker=size-4&max-directory-links=2', 'file-mode=0600&layout=trickle'])(
  'gives the CID of an upload of the whole tree, with the options "%s"',
  async (options) => {
    const user = await served.user()
    const home = aliasOf(user)
    await home.upload({ a: 'the first', 'b/c': 'the second' }, options)
    await home.put('new/deep/file', 'a raw body')
    await home.put('b', formOf({ d: 'a directory', e: 'with two files' }))
    await home.edit('move', 'b/f', 'a')
    const { requested } = (await home.edit('remove', 'b/d')).lines[0]
    const files = { 'b/e': 'with two files', 'b/f': 'the first', 'new/deep/file': 'a raw body' }
    expect(requested).toBe(rootOf(await aliasOf(user, 'whole').upload(files, options)))
    await until(async () => (await home.read('b/f')) === 'the first')
  }
)

it('stores no block of an edit that exceeds the quota, and charges an accepted one only as a version', async () => {
  const user = await served.user({ maxBytes: 60_000 })
  const home = aliasOf(user)
  const names = Array.from({ length: 160 }, (_, i) => String(i).padEnd(200, 'x'))
  await home.upload({ ...Object.fromEntries(names.map((name) => [`large/${name}`, 'a'])), 'small/a': 'a' })
  const storedBytes = async (): Promise<number> => (await served.root.proxy('repo/stat')).lines[0].RepoSize
  const before = await storedBytes()
  expect(await home.edit('remove', `large/${names[0]}`)).toMatchObject({
    status: 403,
    text: expect.stringContaining('quota')
  })
  expect(await storedBytes()).toBeLessThan(before + 10_000)
  expect((await home.edit('move', 'small/b', 'small/a')).status).toBe(200)
  expect((await served.cluster.access.user(user.name)).usage.removedBytes ?? 0).toBe(0)
})

it('accepts an edit if another one completes while it is being checked', async () => {
  const home = aliasOf(await served.user())
  await home.put('first', 'one')
  using plainBase = jest.spyOn(Aliases.prototype, 'plainBase')
  plainBase.mockImplementationOnce(async function (this: Aliases, ...args) {
    const base = await this.plainBase(...args)
    await home.put('between', 'two')
    return base
  })
  expect((await home.put('last', 'three')).status).toBe(200)
  await until(async () => (await home.read('between')) + (await home.read('last')) === 'twothree')
})

it('applies concurrent edits one after the other, starting without an alias', async () => {
  const home = aliasOf(await served.user())
  const paths = ['a', 'b', 'c/d', 'c/e', 'f', 'g', 'h']
  const results = await Promise.all(paths.map((path) => home.put(path, path)))
  expect(results.map(({ status }) => status)).toEqual(paths.map(() => 200))
  await until(async () => (await home.show()).versions[0].state === 'current')
  expect(await Promise.all(paths.map(home.read))).toEqual(paths)
  expect((await home.show()).versions.filter(({ fork }: { fork?: true }) => fork)).toEqual([])
})

it('pushes out no upload, adds no version for the same content, and does not count as a run', async () => {
  const home = aliasOf(await served.user())
  await home.upload({ a: randomUUID() }, 'keep=1')
  await until(async () => (await home.show()).last_success !== undefined)
  const before = (await home.show()).last_success
  for (const text of ['1', '2', '3', '3']) await home.put('a', text)
  await until(async () => (await home.show()).versions.length === 2)
  expect(await home.show()).toMatchObject({
    last_success: before,
    versions: [{ version: expect.stringMatching(/^4-/), edit: true, name: 'put a' }, { kept_by: ['last'] }]
  })
})

it('refuses an upload that has not seen an edit, and reports no fork after the edit was replaced', async () => {
  const home = aliasOf(await served.user())
  await home.upload({ a: '1' }, 'keep=1')
  const { version: first } = (await home.show()).versions[0]
  const { version: edit } = (await home.put('b', '2')).lines[0].versions[0]
  for (const seen of [first, 'none'])
    expect(await home.upload({ a: '3' }, `if-seen=${seen}`)).toMatchObject({
      status: 409,
      text: expect.stringContaining(edit)
    })
  expect((await home.upload({ a: '3' }, `if-seen=${edit}`)).status).toBe(200)
  await home.upload({ a: '4' })
  await until(async () => (await home.show()).versions.length === 2)
  expect((await home.show()).versions[1]).toMatchObject({ version: edit, kept_by: ['last'] })
})

it('makes the edit of a client conditional, also on a new alias', async () => {
  const home = aliasOf(await served.user())
  const first = rootOf(await home.upload({ a: '1' }, 'edit=true'))
  expect((await home.upload({ a: '2' }, 'edit=true')).status).toBe(409)
  expect((await home.upload({ a: '2' }, `edit=true&if-cid=${first}`)).status).toBe(200)
  expect((await home.upload({ a: '3' }, `edit=true&if-cid=${first}`)).status).toBe(409)
  expect((await home.put('a', '3', `&if-cid=${first}`)).status).toBe(409)
})

it('links stored content', async () => {
  const user = await served.user()
  const home = aliasOf(user)
  const source = rootOf(await aliasOf(user, 'other').upload({ 'a/b': 'linked' }))
  await home.edit('link', 'copy', `/ipfs/${source}/a`)
  await until(async () => (await home.read('copy/b')) === 'linked')
})

describe('adds no version for', () => {
  const denied = rawBlock(Buffer.from('denied')).cid.toString()
  type Home = ReturnType<typeof aliasOf>

  it.each<[string, (home: Home) => Promise<Result>, number, string]>([
    ['a path with ..', (home) => home.put('d/../x', '1'), 400, '..'],
    ['a source with ..', (home) => home.edit('move', 'x', '../a'), 400, '..'],
    ['an empty path', (home) => home.edit('remove', '/'), 400, 'empty'],
    ['a path through a file', (home) => home.put('a/x', '1'), 400, 'not a directory'],
    ['a file in place of a directory', (home) => home.put('d', '1'), 400, 'cannot replace'],
    ['a move onto another path', (home) => home.edit('move', 'd', 'a'), 400, 'exists'],
    ['a missing path', (home) => home.edit('remove', 'x'), 404, 'does not exist'],
    ['a move without a source', (home) => home.edit('move', 'x'), 400, 'source'],
    ['an option that it would ignore', (home) => home.put('x', '1', '&keep=1'), 400, 'unknown parameter'],
    ['a file above the quota', (home) => home.put('x', 'x'.repeat(300_000)), 403, 'quota'],
    [
      'a denied CID',
      async (home) => {
        await served.root.rest(`PUT /denylist/${denied}`, {})
        return home.edit('link', 'x', denied)
      },
      410,
      'den'
    ]
  ])('%s', async (_, request, status, text) => {
    const home = aliasOf(await served.user({ maxBytes: 200_000 }))
    await home.upload({ a: '1', 'd/e': '2' })
    expect(await request(home)).toMatchObject({ status, text: expect.stringContaining(text) })
    expect((await home.show()).versions).toHaveLength(1)
  })

  it('a _redirects file that would break the site', async () => {
    const home = aliasOf(await served.user())
    await home.upload({ 'index.html': '1', _redirects: '/* /index.html 200' })
    expect((await home.edit('remove', 'index.html')).text).toContain('does not exist. A gateway would fail')
    expect((await home.show()).versions).toHaveLength(1)
  })

  it('a user who must encrypt', async () => {
    const home = aliasOf(await served.user({ encrypt: true }))
    for (const result of [await home.put('a', '1'), await home.edit('link', 'a', 'bafkqaalb')])
      expect(result).toMatchObject({ status: 403, text: expect.stringContaining('must be encrypted') })
  })

  it('a reader, a stranger, and a deploy token that links the content of another user', async () => {
    const owner = await served.user()
    const other = await served.user()
    await aliasOf(owner).upload({ a: '1' })
    const shared = aliasOf(other, `${owner.name}:home`)
    expect((await shared.put('b', '2')).status).toBe(403)
    await owner.rest(`PUT /aliases/home/shares/${other.name}`, {})
    expect((await shared.edit('remove', 'a')).status).toBe(403)
    await owner.rest(`PUT /aliases/home/shares/${other.name}`, { write: true })
    expect((await shared.put('b', '2')).lines[0].versions[0].author).toBe(other.name)

    const job = aliasOf(await served.user({}, { scope: 'deploy' }))
    expect((await job.put('a', '1')).status).toBe(200)
    expect(
      (await job.edit('link', 'b', rootOf(await aliasOf(owner, 'secret').upload({ c: randomUUID() })))).status
    ).toBe(403)
  })
})
