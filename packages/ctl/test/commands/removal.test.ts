import { randomUUID } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parseCid, Time, TrashEntry } from '@ipfs-cluster/api'
import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import type { Session } from '@ipfs-cluster/testing/http/access/served-peer'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { until } from '@ipfs-cluster/testing/until'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { DEFAULT_GRACE_PERIOD } from '../../../core/src/operations/pin/defaults.ts'
import { ctlAt, run } from '../run.ts'

const TRASH_RETENTION = 3_600_000
const served = new ServedPeer({}, { trashRetention: TRASH_RETENTION })
const VERSION = { document: { version: '1.1.6+ts.0.1.0' } }

const ctl = (line: string): ReturnType<typeof ctlAt> => ctlAt(served, line)
const ctlWithToken = (line: string, token: string): ReturnType<typeof ctlAt> =>
  ctlAt(served, line, { login: ['--force-http', '--token', token] })
const isPinned = (cid: string): Promise<boolean> => served.cluster.state.has(parseCid(cid))
const outcome = (status: number, stderr: string): Record<string, unknown> => ({
  status,
  stderr: expect.stringContaining(stderr)
})
const untilTrashed = (cid: string): Promise<void> =>
  until('the pin is in the trash', async () => (await ctl('trash ls')).stdout.includes(cid))

async function add(session: Session = served.root, query = ''): Promise<string> {
  const { cid } = (await session.add(randomUUID(), query)).lines.at(-1)
  await until(
    'the node has the pin',
    async () => (await served.cluster.local.status(parseCid(cid))).status === 'pinned'
  )
  return cid
}

describe('pin rm', () => {
  it('removes nothing with an unknown flag or --dry-run', async () => {
    const a = await add()
    const b = await add()
    expect(await ctl(`pin rm ${a} --dryrun`)).toMatchObject(outcome(1, 'not defined: -dryrun'))
    expect(await ctl(`pin rm ${a} —dry-run`)).toMatchObject(outcome(1, 'Write --dry-run'))
    expect(await ctl(`pin rm ${a} --dry-run --wait`)).toMatchObject(outcome(0, `${a} would be removed`))
    expect(await ctl(`pin rm ${a} ${b} --dry-run --enc table`)).toMatchObject(outcome(0, 'Would remove 2 pins'))
    const directory = await add(served.root, 'wrap-with-directory=true')
    await ctl(`pin add /ipfs/${directory}/file`)
    for (let i = 0; i < 2; i++) expect((await ctl(`pin rm ${a} /ipfs/${directory}/file --dry-run`)).status).toBe(0)
    expect((await served.root.rest(`DELETE /pins/${a}?dry-run=true`)).status).toBe(400)
    for (const members of [{ dryRun: true }, { dry_run: 'true' }, { op: 'add', dry_run: 1 }]) {
      const { lines } = await served.root.rest('POST /pins/batch', { op: 'rm', cid: a, ...members })
      expect(lines).toMatchObject([{ error: { code: 400 } }])
    }
    expect([await isPinned(a), await isPinned(b)]).toEqual([true, true])
  })

  it('sends a dry run to no route of the Go release, even if another peer reported the version', async () => {
    await using peer = await cannedPeer((request) =>
      request === 'GET /version' ? VERSION : { status: 404, document: { code: 404, message: 'not found' } }
    )
    expect((await run(['--host', peer.host, 'pin', 'rm', '--dry-run', 'bafkqaalb'])).status).toBe(2)
    expect(peer.requests).toEqual(['GET /version', 'DELETE /dry-run/pins/ipfs/bafkqaalb'])
  })

  it('keeps the pin of a user on every API, unless it is forced', async () => {
    const user = await served.user()
    const cid = await add(user)
    await ctlWithToken(`pin rm --dry-run ${cid}`, user.token)
    await ctl(`pin add ${cid}`)
    expect(await ctl(`pin rm --dry-run ${cid}`)).toMatchObject(outcome(0, `would stay pinned for ${user.name}`))
    expect(await ctl(`pin rm --wait ${cid}`)).toMatchObject(outcome(0, `stays pinned for ${user.name}`))
    const text = expect.stringMatching(`${user.name}.*pin rm --force ${cid}.*goes offline`)
    expect(await served.root.rest(`DELETE /pins/${cid}`)).toMatchObject({ status: 409, text })
    expect(await served.root.pinsvc(`DELETE /pins/${cid}`)).toMatchObject({ status: 409, text })
    expect(await served.root.proxy(`pin/rm?arg=${cid}`)).toMatchObject({ status: 409, text })
    expect((await user.rest(`DELETE /pins/${cid}?force=true`)).status).toBe(403)
    expect(await isPinned(cid)).toBe(true)
    expect(await ctl(`pin rm --force ${cid} ${await add()}`)).toMatchObject(outcome(0, `also for ${user.name}`))
    expect(await isPinned(cid)).toBe(false)
  })
})

it("shows and searches the owners and names of users' pins, but not for other users", async () => {
  const alice = await served.user()
  const bob = await served.user()
  const cid = await add(alice, 'name=Holiday')
  await add(alice, 'name=other')
  await bob.rest(`POST /pins/${cid}?name=copy`)
  for (const search of ['Holiday', 'copy', 'holi --match ipartial --newest']) {
    const { stdout } = await ctl(`pin ls --enc table --name ${search}`)
    expect(stdout.match(/^Qm\w+/gm)).toEqual([cid])
    for (const text of [alice.name, bob.name, 'Holiday', 'copy']) expect(stdout).toContain(text)
  }
  expect((await bob.rest('GET /allocations?owners=true')).text).not.toContain(alice.name)
  expect((await bob.rest('GET /allocations?name=Holiday')).status).toBe(204)
})

it('finds an unnamed pin of the operator by the names from its owners, and by its alias', async () => {
  const cid = await add()
  await (await served.user()).rest(`POST /pins/${cid}?name=thesis`)
  expect((await ctl(`alias set brochure ${cid}`)).status).toBe(0)
  for (const name of ['thesis', 'brochure'])
    expect((await ctl(`pin ls --enc table --name ${name}`)).stdout.match(/^Qm\w+/gm)).toEqual([cid])
})

describe('a shorter expiry', () => {
  let directory: string
  beforeAll(async () => {
    directory = await temporaryDirectory()
  })
  afterAll(() => removeDirectory(directory))

  it.each([
    'add --expire-in 1h FILE',
    'pin add --expire-in 1h CID',
    'pin add --expire-in 1h PATH',
    'pin add --expire-in 1h CID OTHER',
    'pin add --expire-in 1h PATH OTHER',
    'pin update OTHER CID'
  ])('causes a warning in %s, and a longer one does not', async (template) => {
    const file = join(directory, 'file')
    await writeFile(file, template)
    const cid = (await ctl(`add -Q ${file}`)).stdout.trim()
    const path = `/ipfs/${(await ctl(`add -Q -w ${file}`)).stdout.trim()}/file`
    const values: Record<string, string> = {
      FILE: file,
      CID: cid,
      PATH: path,
      OTHER: await add(served.root, 'expire-in=30m')
    }
    const line = template.replaceAll(/[A-Z]+/g, (name) => values[name]!)
    expect(await ctl(line)).toMatchObject(outcome(0, `warning: ${cid} was already pinned without an expiry`))
    expect(await ctl(line)).toMatchObject({ status: 0, stderr: '' })
  })

  it('causes a warning only for the owner whose claim it shortens', async () => {
    const user = await served.user()
    const [{ cid }] = (await user.add('shared')).lines
    expect(await ctl(`pin add --expire-in 2h ${cid}`)).toMatchObject({ status: 0, stderr: '' })
    expect(await ctl(`pin add --expire-in 1h ${cid}`)).toMatchObject(outcome(0, 'already pinned until'))
    expect((await (await served.user()).add('shared', 'expire-in=1m')).text).not.toContain('warning')
    expect((await user.add('shared', 'expire-in=1h')).text).toContain('already pinned without an expiry')
  })
})

describe('trash', () => {
  it('is unpinned for clients, survives garbage collection, and is emptied only with --force', async () => {
    const kept = await add(served.root, 'name=report')
    const purged = await add()
    await ctl(`pin rm ${kept} ${purged}`)
    await Promise.all([kept, purged].map(untilTrashed))
    expect((await ctl(`status ${kept}`)).stdout).toContain('UNPINNED')
    expect((await served.root.proxy('pin/ls')).text).not.toContain(kept)
    expect(await ctl('ipfs gc')).toMatchObject(outcome(0, 'peer0: the trash still holds'))
    expect(await ctl('trash empty')).toMatchObject(outcome(1, 'add --force'))
    expect((await served.root.rest('DELETE /trash')).status).toBe(400)
    expect((await ctl(`trash empty --force ${purged}`)).stdout).toMatch(/peer0 +1 /)
    expect(await ctl(`trash restore --dry-run ${purged} ${kept}`)).toMatchObject({
      ...outcome(2, `error : ${purged}: not in the trash\nWould restore 1 pin.`),
      stdout: expect.stringContaining('report')
    })
    expect(await isPinned(kept)).toBe(false)
    expect(await ctl(`trash restore ${purged} ${kept}`)).toMatchObject({
      ...outcome(2, `error : ${purged}: `),
      stdout: expect.stringContaining('report')
    })
    expect([await isPinned(kept), await isPinned(purged)]).toEqual([true, false])
  })

  it('lists the versions of a removed alias until the end of the trash, not of the grace period', async () => {
    const owner = await served.user()
    await add(owner, 'alias=nightly')
    expect(await ctlWithToken('alias rm --force nightly', owner.token)).toMatchObject({ status: 0 })
    const [{ removed, due }] = (await owner.rest('GET /trash')).lines
    expect(Date.parse(due) - Date.parse(removed)).toBeGreaterThanOrEqual(DEFAULT_GRACE_PERIOD + TRASH_RETENTION - 1000)
  })

  it('lets users list and restore only their own pins', async () => {
    const alice = await served.user()
    const bob = await served.user()
    const cid = await add(alice, 'name=thesis')
    await alice.rest(`DELETE /pins/${cid}`)
    expect((await ctl('trash ls')).stdout).toMatch(new RegExp(`${alice.name} +thesis`))
    await until('the pin is released', async () => !(await served.root.proxy('pin/ls')).text.includes(cid))
    expect((await bob.rest('GET /trash')).status).toBe(204)
    expect((await bob.rest(`POST /trash/${cid}/restore`)).status).toBe(404)
    expect(await ctlWithToken('trash restore --all', alice.token)).toMatchObject(outcome(0, 'Restored 1 of 1 pin.'))
    expect((await alice.rest('GET /allocations')).lines).toMatchObject([{ cid, name: 'thesis' }])
  })

  it('restores the pin of a user right after its removal, and omits a pin that has another owner', async () => {
    const alice = await served.user()
    const bob = await served.user()
    const own = await add(alice)
    const shared = await add(alice)
    await bob.rest(`POST /pins/${shared}`)
    for (const cid of [own, shared]) await alice.rest(`DELETE /pins/${cid}`)
    expect((await bob.rest(`POST /trash/${own}/restore`)).status).toBe(404)
    expect(await ctlWithToken('trash restore --all', alice.token)).toMatchObject(outcome(0, 'Restored 1 of 1 pin.'))
    expect((await alice.rest('GET /allocations')).lines).toMatchObject([{ cid: own }])
    expect((await alice.rest('GET /trash')).status).toBe(204)
  })

  it('restores nothing if the peer ignores --since', async () => {
    const stream = [TrashEntry.toJSON({ ...TrashEntry.zero(), cid: parseCid('bafkqaalb'), removed: Time.now() })]
    await using peer = await cannedPeer((request) => (request === 'GET /trash?since=3600' ? { stream } : VERSION))
    const { stderr } = await run(`--host ${peer.host} trash restore --all --since 1h`.split(' '))
    expect(stderr).toContain('the peer cannot select entries of the trash')
    expect(peer.requests.filter((each) => each.startsWith('POST'))).toEqual([])
  })

  it.each([
    ['restore --all', 2],
    ['restore --all --dry-run', 2],
    ['empty --dry-run', 2],
    ['ls', 0]
  ])('warns of a silent peer in "%s", and exits with %i', async (line, status) => {
    await using peer = await cannedPeer((request) => {
      if (request === 'GET /version') return VERSION
      if (request !== 'GET /trash') return { stream: [] }
      return (_, response) => response.writeHead(204, { 'x-total-count': 0, 'x-silent-peers': 'absent' }).end()
    })
    const result = await run(`--host ${peer.host} trash ${line}`.split(' '))
    expect(result).toMatchObject(outcome(status, 'absent did not respond'))
  })

  it('restores only the removals that --since and --search select', async () => {
    const alice = await served.user()
    const cids = [await add(alice), await add(alice)]
    for (const cid of cids) await alice.rest(`DELETE /pins/${cid}`)
    const command = `trash restore --all --since 1h --search ${cids[1]}`
    expect(await ctlWithToken(command, alice.token)).toMatchObject(outcome(0, 'Restored 1 of 1 pin.'))
    expect((await alice.rest('GET /allocations')).lines).toMatchObject([{ cid: cids[1] }])
  })

  it.each([
    'restore',
    'restore --all bafkqaalb',
    'restore --since 1h bafkqaalb',
    'restore --all --since 0',
    'empty --force '
  ])('refuses "%s"', async (line) => expect((await ctl(`trash ${line}`)).status).toBe(1))
})

it('lists the pins of the node that are neither in the pinset nor in the trash', async () => {
  const pinned = await add()
  const trashed = await add()
  await ctl(`pin rm ${trashed}`)
  await fetch(`http://127.0.0.1:${served.node.apiMultiaddr.split('/')[4]}/api/v0/pin/add?arg=bafkqaald`, {
    method: 'POST'
  })
  const { stdout } = await ctl('ipfs untracked')
  expect(stdout).toMatch(/bafkqaald +peer0/)
  for (const cid of [pinned, trashed]) expect(stdout).not.toContain(cid)
})

describe('a CID that is pinned again while it is in the trash', () => {
  const OPTIONS = 'name=contract&meta-team=legal&chunker=size-8'
  const nameOf = async (cid: string): Promise<string | undefined> =>
    (await served.cluster.state.get(parseCid(cid)))?.name

  async function trashed(): Promise<string> {
    const cid = await add(served.root, OPTIONS)
    await ctl(`pin rm ${cid}`)
    await untilTrashed(cid)
    return cid
  }

  async function isReadable(cid: string): Promise<boolean> {
    await served.root.rest('POST /ipfs/gc')
    return (await served.root.proxy(`cat?arg=${cid}&offline=true`)).text.length === randomUUID().length
  }

  it.each(['keeps', 'removes'])('gets the claim of the operator back if a user %s a request for it', async (verb) => {
    const cid = await trashed()
    const user = await served.user()
    await user.rest(`POST /pins/${cid}`)
    if (verb === 'removes') await ctl(`pin rm --force ${cid}`)
    await untilTrashed(cid)
    expect((await ctl(`trash restore ${cid}`)).status).toBe(0)
    expect(await nameOf(cid)).toBe('contract')
    expect((await ctl(`pin rm --dry-run ${cid}`)).status).toBe(0)
  })

  it('keeps its blocks beside a direct pin, until the trash is emptied', async () => {
    const restored = await trashed()
    const emptied = await trashed()
    for (const cid of [restored, emptied]) expect((await ctl(`pin add --mode direct --wait ${cid}`)).status).toBe(0)
    await ctl(`trash empty --force ${emptied}`)
    expect([await isReadable(restored), await isReadable(emptied)]).toEqual([true, false])
    expect((await ctl('ipfs untracked')).stdout).not.toContain('bafy')
    expect((await ctl(`trash restore ${restored}`)).status).toBe(0)
    expect(await served.cluster.state.get(parseCid(restored))).toMatchObject({ name: 'contract', mode: 'recursive' })
  })

  it('is not reported as restored if the operator has pinned it with other options', async () => {
    const cid = await trashed()
    await ctl(`pin add --no-status ${cid}`)
    expect(await ctl(`trash restore ${cid}`)).toMatchObject(outcome(2, 'it is pinned, and has no earlier pin'))
  })
})
