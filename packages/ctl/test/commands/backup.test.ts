import { hash, randomUUID } from 'node:crypto'
import { readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parseCid, Policy, Time } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import type { Session } from '@ipfs-cluster/testing/http/access/served-peer'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { until } from '@ipfs-cluster/testing/until'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { ctlAt } from '../run.ts'

const live = new ServedPeer()
const rebuilt = new ServedPeer()
const empty = new ServedPeer()

let directory: string
beforeAll(async () => {
  directory = await temporaryDirectory()
})
afterAll(() => removeDirectory(directory))

const ctl = (line: string, peer = live): ReturnType<typeof ctlAt> => ctlAt(peer, line)
const pinOf = (cid: string, peer = live): Promise<Pin | undefined> => peer.cluster.state.get(parseCid(cid))
const statusOf = async (session: Session, request: string): Promise<number> => (await session.rest(request)).status
const aliasOf = async (name: string, peer = live): Promise<string | undefined> =>
  (await peer.root.rest(`GET /aliases/${name}`)).lines[0].cid

async function add(session: Session = live.root, query = ''): Promise<string> {
  return (await session.add(randomUUID(), query)).lines.findLast(({ name }) => name === 'file').cid
}

async function deploy(name: string): Promise<string> {
  const cid = await add(live.root, `alias=${name}`)
  await until('the version is current', async () => (await aliasOf(name)) === cid)
  return cid
}

async function backUp(): Promise<string> {
  const file = join(directory, randomUUID())
  expect(await ctl(`backup export ${file}`)).toEqual({ status: 0, stdout: '', stderr: '' })
  return file
}

/** Changes the entries of a backup, and corrects its checksum. */
async function rewrite(file: string, change: (text: string) => string): Promise<void> {
  const [, entries = ''] = /^(.*\n).*\n$/s.exec(await readFile(file, 'utf8')) ?? []
  const text = change(entries)
  await writeFile(file, `${text}${JSON.stringify({ sha256: hash('sha256', text) })}\n`)
}

describe('a restore into the same cluster', () => {
  it('adds missing pins with their options, keeps newer ones, and can be repeated', async () => {
    const removed = await add(live.root, 'name=a&meta-k=v')
    const extended = await add(live.root, 'expire-in=1h')
    const file = await backUp()
    const before = await pinOf(removed)
    await ctl(`pin rm ${removed}`)
    await ctl(`pin set --expire-in never ${extended}`)
    const newer = await add()

    const dryRun = await ctl(`backup restore --dry-run ${file}`)
    expect(dryRun).toMatchObject({ status: 0, stdout: expect.stringContaining(removed) })
    expect(await pinOf(removed)).toBeUndefined()
    expect((await ctl(`backup restore ${file}`)).stderr).toMatch(/^Restored: 1\. /)
    expect((await ctl(`backup restore ${file}`)).stderr).toMatch(/^Restored: 0\. /)
    expect(await pinOf(removed)).toEqual(before)
    expect([(await pinOf(extended))?.expireAt.isZero, await pinOf(newer)]).toEqual([true, expect.anything()])
  })

  it('revives requests that an operator has removed, and the claim on a shared pin', async () => {
    const user = await live.user()
    const forced = await add(user, 'name=mine')
    const shared = await add(user)
    await ctl(`pin add --no-status --name claim ${shared}`)
    const file = await backUp()
    await ctl(`pin rm --force ${forced}`)
    await ctl(`pin rm ${shared}`)

    expect((await ctl(`backup restore ${file}`)).status).toBe(0)
    expect((await user.rest(`GET /requests?cid=${forced}`)).lines).toEqual([
      expect.not.objectContaining({ failure: expect.anything() })
    ])
    expect([(await pinOf(forced))?.expireAt.isZero, (await pinOf(shared))?.name]).toEqual([true, 'claim'])
  })

  it('undoes no revocation, user removal or denial', async () => {
    const revoked = await live.user()
    const removed = await live.user()
    const owned = await add(removed)
    const denied = await add()
    const file = await backUp()
    await ctl(`token rm ${revoked.id}`)
    // Deletes the record of the revoked token.
    await ctl(`token add --user ${revoked.name}`)
    await ctl(`user rm --unpin ${removed.name}`)
    await ctl(`denylist add --unpin ${denied}`)

    const { status, stdout } = await ctl(`backup restore ${file}`)
    expect([status, stdout]).toEqual([0, expect.stringMatching(`${denied}.*denied`)])
    expect([await statusOf(revoked, 'GET /whoami'), await statusOf(removed, 'GET /whoami')]).toEqual([401, 401])
    expect([await live.cluster.owners([parseCid(owned)]), await pinOf(denied)]).toEqual([[[]], undefined])
  })

  it('brings back a removed alias with its versions, and merges into a live one without switching it', async () => {
    await deploy('removed')
    const current = await deploy('removed')
    await deploy('live')
    const file = await backUp()
    await ctl('alias rm --force removed')
    await ctl('alias rm --force live')
    const redeployed = await deploy('live')

    await ctl(`backup restore ${file}`)
    expect([await aliasOf('removed'), await aliasOf('live')]).toEqual([current, redeployed])
    const histories = await Promise.all(['removed', 'live'].map((name) => live.root.rest(`GET /aliases/${name}`)))
    expect(histories.map(({ lines }) => lines[0].versions.length)).toEqual([2, 2])
  })

  it('makes a direct pin recursive again, and revives a removed policy', async () => {
    const cid = await add()
    await live.cluster.policies.set(Policy.fromJSON({ name: 'gold', replicas: { min: 1, max: 1 } }))
    const file = await backUp()
    await ctl(`pin rm ${cid}`)
    await ctl(`pin add --no-status --mode direct ${cid}`)
    expect((await ctl('policy rm gold')).status).toBe(0)
    await ctl(`backup restore ${file}`)
    expect((await pinOf(cid))?.mode).toBe('recursive')
    expect((await live.root.rest('GET /policies/gold')).lines[0].removed).toBeFalsy()
  })

  it('restores expired pins only with --expired', async () => {
    const cid = await add(live.root, 'expire-at=2999-01-01T00:00:00Z')
    const file = await backUp()
    await rewrite(file, (text) => text.replace(/2999-01-01|2998-12-31/, '2001-01-01'))
    await ctl(`pin rm ${cid}`)
    expect((await ctl(`backup restore ${file}`)).stdout).toMatch(new RegExp(`skipped.*${cid}.*--expired`))
    expect(await pinOf(cid)).toBeUndefined()
    await ctl(`backup restore --expired ${file}`)
    expect((await pinOf(cid))?.expireAt).toEqual(Time.ZERO)
  })

  it('restores only the chosen CIDs or users, and reports those that the backup lacks', async () => {
    const alice = await live.user()
    const bob = await live.user()
    const cids = [await add(), await add(), await add(alice), await add(bob)]
    const file = await backUp()
    for (const cid of cids) await ctl(`pin rm --force ${cid}`)
    await ctl(`backup restore --cid ${cids[0]} ${file}`)
    await ctl(`backup restore --user ${alice.name} ${file}`)
    const pins = await Promise.all(cids.map((cid) => pinOf(cid)))
    expect(pins.map((pin) => pin !== undefined)).toEqual([true, false, true, false])
    expect(await ctl(`backup restore --user nobody ${file}`)).toMatchObject({ status: 2 })
  })

  it('restores the shards of a sharded pin while the node has them, and otherwise replicas', async () => {
    const sharded = 'shard=true&shard-size=1000&chunker=size-8'
    const cid = await add(live.root, sharded)
    const file = await backUp()
    await ctl(`pin rm ${cid}`)
    await ctl(`backup restore --cid ${cid} ${file}`)
    const reference = (await pinOf(cid))?.reference
    expect(await pinOf(String(reference))).toMatchObject({ type: 'clusterdag-pin' })

    expect((await ctl(`backup restore --cid ${cid} ${file}`, rebuilt)).stdout).toContain('restored as replicas')
    expect(await pinOf(cid, rebuilt)).toMatchObject({ type: 'pin', mode: 'recursive', reference: null })
  })
})

describe('a restore after a total loss', () => {
  it('brings back tokens and revocations, warns of later ones, and needs a flag for webhooks', async () => {
    const user = await live.user()
    const revoked = await live.user()
    const namesake = await live.user()
    const cid = await add(user)
    const site = await deploy('site')
    await ctl(`token rm ${revoked.id}`)
    await ctl('webhook add http://127.0.0.1:1/hook')
    const file = await backUp()
    await rewrite(file, (text) => text.replace(new RegExp(`(user:${namesake.name}.*created.":.")\\d+`), '$12001'))
    await ctl(`user add --role admin ${namesake.name}`, rebuilt)

    const { status, stderr } = await ctl(`backup restore ${file}`, rebuilt)
    expect([status, stderr]).toEqual([0, expect.stringContaining('later token revocations')])
    const logins = [user, revoked, namesake].map(({ authorization }) => rebuilt.session(authorization))
    expect(await Promise.all(logins.map((each) => statusOf(each, 'GET /whoami')))).toEqual([200, 401, 401])
    expect([await statusOf(logins[0]!, `GET /allocations/${cid}`), await aliasOf('site', rebuilt)]).toEqual([200, site])

    const webhooks = async (): Promise<number> =>
      (await rebuilt.root.rest('GET /webhooks')).text.split('/hook').length - 1
    expect(await webhooks()).toBe(0)
    await ctl(`backup restore --webhooks ${file}`, rebuilt)
    expect(await webhooks()).toBe(1)
  })
})

describe('bad input', () => {
  it.each([
    ['is empty', () => ''],
    ['is truncated', (text: string) => text.slice(0, -20)],
    ['is truncated', (text: string) => text.replace(/.*\n$/, '')],
    ['is corrupt', (text: string) => text.replace('intact', 'broken')],
    ['is not a backup', (text: string) => text.replace(/.*\n/, '')]
  ])('refuses a file that %s before any change', async (problem, damage) => {
    const cid = await add(live.root, 'name=intact')
    const file = await backUp()
    await writeFile(file, damage(await readFile(file, 'utf8')))
    await ctl(`pin rm ${cid}`)
    expect(await ctl(`backup restore ${file}`)).toMatchObject({ status: 1, stderr: expect.stringContaining(problem) })
    expect(await pinOf(cid)).toBeUndefined()
  })

  it('skips and reports invalid entries, and restores the others', async () => {
    const cid = await add()
    const file = await backUp()
    const invalid = ['nonsense', '{}', '{"key":"user:eve","value":"{}"}', '{"key":"released:A","value":"{}"}']
    await rewrite(file, (text) => text.replace('\n', `\n${invalid.join('\n')}\n`))
    await ctl(`pin rm ${cid}`)
    const { status, stdout } = await ctl(`backup restore ${file}`)
    expect([status, stdout.match(/failed +line \d/g)?.length]).toEqual([2, invalid.length])
    expect(await pinOf(cid)).toBeDefined()
  })

  it('keeps a file that has more pins than a peer with a new datastore', async () => {
    const cid = await add()
    const file = await backUp()
    await ctl(`pin rm ${cid}`)
    await live.datastore.delete('/ts/backup/id')
    expect(await ctl(`backup export ${file}`)).toMatchObject({ status: 2, stderr: expect.stringContaining('was kept') })
  })

  it('keeps the previous file if the peer is empty or refuses', async () => {
    await add()
    const file = await backUp()
    const before = await readFile(file, 'utf8')
    const { token } = await live.user({ role: 'operator' })
    expect((await ctl(`backup export ${file}`, empty)).stderr).toContain('the peer has no pins')
    expect((await ctlAt(live, `backup export ${file}`, { login: ['--force-http', '--token', token] })).status).toBe(2)
    expect([await readFile(file, 'utf8'), (await stat(file)).mode & 0o777]).toEqual([before, 0o600])
    expect((await readdir(directory)).filter((name) => name.endsWith('.tmp'))).toEqual([])
  })
})
