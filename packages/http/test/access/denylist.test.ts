import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import type { Result, Session } from '@ipfs-cluster/testing/http/access/served-peer'
import { until } from '@ipfs-cluster/testing/until'
import { beforeAll, describe, expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'

const served = new ServedPeer()
const BLOCKED = 'blocked and cannot be provided'

async function add(session: Session, content: string, query = ''): Promise<string> {
  return (await session.add(content, query)).lines.at(-1).cid
}

/** The bytes of a response, up to an error. */
async function received(response: Promise<Response>): Promise<string> {
  let text = ''
  try {
    for await (const chunk of (await response).body!) text += Buffer.from(chunk).toString()
  } catch {
    return `${text} (aborted)`
  }
  return text
}

describe.each(['an administrator', 'a user'])('%s', (who) => {
  const content = `secret of ${who}`
  let session: Session
  let cid: string
  let parent: string
  let car: Uint8Array<ArrayBuffer>

  beforeAll(async () => {
    session = who === 'a user' ? await served.user() : served.root
    cid = await add(session, content)
    parent = await add(session, content, 'wrap-with-directory=true')
    car = new Uint8Array(await (await session.open('proxy', `POST /api/v0/dag/export?arg=${cid}`)).arrayBuffer())
    const denied = await served.root.rest(`PUT /denylist/${CID.parse(cid).toV1().toString()}?reason=private`)
    expect(denied.lines).toMatchObject([{ pinned: [cid], unpinned: [] }])
  })

  function addCar(): Promise<Result> {
    const form = new FormData()
    form.append('file', new Blob([car]), 'file')
    return session.rest('POST /add?format=car&stream-channels=false', form)
  }

  it.each<[string, number, () => Promise<Result>]>([
    ['a pin', 410, () => session.rest(`POST /pins/${cid}`)],
    ['a pin that keeps options', 410, () => session.rest(`POST /pins/${cid}?keep=true`)],
    ['an update', 410, () => session.rest(`POST /pins/${cid}?pin-update=${parent}`)],
    ['a path', 410, () => session.rest(`POST /pins/ipfs/${parent}/file`)],
    ['a batch', 200, () => session.rest('POST /pins/batch', `{"cid":"${cid}"}\n`)],
    ['an add', 410, () => session.add(content, 'stream-channels=false')],
    ['an add in a directory', 410, () => session.add(content, 'wrap-with-directory=true&stream-channels=false')],
    ['a CAR', 410, addCar],
    ['the pinning service', 410, () => session.pinsvc('POST /pins', { cid })],
    ['a version of an alias', 410, () => session.rest('PUT /aliases/www', { target: cid })],
    ['pin/add', 410, () => session.proxy(`pin/add?arg=${cid}`)],
    ['pin/update', 410, () => session.proxy(`pin/update?arg=${parent}&arg=${cid}`)],
    ['dag/import', 410, () => session.proxy('dag/import', car)],
    ['a download', 410, () => session.rest(`GET /content/${cid}`)],
    ['a download through the parent', 410, () => session.rest(`GET /content/${parent}/file`)],
    ['a verified download', 410, () => session.rest(`GET /content/${cid}?format=car`)],
    ['an archive', 410, () => session.rest(`GET /content/${cid}?format=tar`)]
  ])('is refused %s', async (_name, status, request) => {
    const result = await request()
    expect([result.status, result.text]).toEqual([status, expect.stringContaining(BLOCKED)])
    expect(result.text).not.toContain('private')
  })

  it.each(['tar', 'car'])('gets an aborted %s of the parent', async (format) => {
    const text = await received(session.open('rest', `GET /content/${parent}?format=${format}`))
    expect(text).not.toContain(content)
    expect(text).toContain('(aborted)')
  })

  it('can still change and remove the pin', async () => {
    expect((await session.rest(`PATCH /pins/${cid}`, { name: 'evidence' })).status).toBe(200)
    expect((await session.proxy(`pin/ls?arg=/ipfs/${cid}`)).status).toBe(200)
    expect((await session.proxy(`pin/rm?arg=${cid}`)).status).toBe(200)
  })
})

it('unpins every form of a CID, fails its requests, and allows it again after the removal', async () => {
  const user = await served.user()
  const cid = await add(user, 'taken down')
  const v1 = CID.parse(cid).toV1().toString()
  await served.root.rest(`POST /pins/${v1}`)
  await served.root.rest(`PUT /denylist/${cid}?reason=first`)
  expect((await served.root.rest(`PUT /denylist/${v1}?unpin=true`)).lines).toMatchObject([
    { denial: { cid, reason: 'first' }, unpinned: [cid, v1], pinned: [] }
  ])
  expect(await served.cluster.state.has(CID.parse(cid))).toBe(false)
  expect((await user.pinsvc('GET /pins?status=failed')).lines).toMatchObject([{ count: 1 }])
  expect((await served.root.rest('GET /denylist/export')).text).toContain(`\n/ipfs/${cid}\n`)
  expect((await served.root.rest(`DELETE /denylist/${v1}`)).status).toBe(204)
  expect((await served.root.rest(`DELETE /denylist/${v1}`)).status).toBe(404)
  expect((await user.rest(`POST /pins/${cid}`)).status).toBe(200)
})

it('refuses to deny the empty directory', async () => {
  const result = await served.root.rest('PUT /denylist/QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn')
  expect([result.status, result.text]).toEqual([400, expect.stringContaining('unrelated content')])
})

it('applies the paths and names of a .deny file, and reports its malformed lines', async () => {
  const user = await served.user()
  const root = await add(user, 'behind a path', 'wrap-with-directory=true')
  await writeFile(join(served.denylists, 'test.deny'), `/ipfs/${root}/fi*\n/ipns/a.example/x\nmalformed\n`)
  await until('the check fails', async () =>
    (await served.cluster.members.healthChecks()).some(({ name, state }) => name === 'denylist' && state === 'warning')
  )
  for (const path of [`ipfs/${root}/file`, 'ipns/a.example/x']) {
    expect((await user.rest(`GET /content/${path}`)).status).toBe(410)
    expect((await user.rest(`POST /pins/${path}`)).status).toBe(410)
  }
  expect((await user.proxy(`cat?arg=${root}/file`)).text).toContain(BLOCKED)
  for (const query of [
    'format=tar',
    'format=car',
    'format=car&below=ZmlsZQ',
    'format=car&entries=ZmlsZQ',
    'format=car&offset=1'
  ])
    expect(await received(user.open('rest', `GET /content/${root}?${query}`))).not.toContain('behind a path')
  expect((await user.rest(`GET /content/${root}`)).status).toBe(200)
})
