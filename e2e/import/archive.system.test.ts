/** The work of an archive with the built programs: lists in and out, dry runs, sums and CAR files. */
import { hash, randomBytes } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Pin } from '@ipfs-cluster/api'
import { cborBlock, rawBlock } from '@ipfs-cluster/dag'
import { carOf } from '@ipfs-cluster/testing/core/controllers/sizes/dags'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { clientOf } from '../harness/client.ts'
import { TestCluster } from '../harness/cluster.ts'
import { ctl, OUR_BINS, printed } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import type { Outcome } from '../harness/process.ts'
import { untilEqual } from '../harness/until.ts'
import { files } from '../interop/kubo-rpc.shared.ts'

const NAMES = ['a, "b"', 'two\nlines', '地図', '=x', "'=x", '007', '1e5', '2024-01-02', ' padded ', '']
const EMBEDDED = { ipfsPort: undefined }

const stack = new AsyncDisposableStack()
afterAll(() => stack.disposeAsync())

const startAlone = (): Promise<Peer> => stack.use(new TestCluster()).add(OUR_BINS, EMBEDDED)
const inlineCid = (text: string): string => CID.createV1(0x55, identity.digest(Buffer.from(text))).toString()
const withList = (peer: Peer, command: string, list: string): Promise<Outcome> =>
  peer.ctlWithInput(list, command.split(' '))

async function pinsOf(peer: Peer): Promise<Pin[]> {
  return (await Array.fromAsync(clientOf(peer).allocations())).sort((a, b) => (String(a.cid) < String(b.cid) ? -1 : 1))
}

describe('a list', () => {
  const [first = '', second = ''] = NAMES.map(inlineCid)
  let peer: Peer

  beforeAll(async () => {
    peer = await startAlone()
    const rows = NAMES.map((name, i) => ({
      cid: inlineCid(name),
      name,
      mode: i % 2 === 0 ? 'recursive' : 'direct',
      metadata: { shelf: `${i}, "${name}"` },
      replication_factor_min: 1,
      replication_factor_max: 1 + i
    }))
    expect(await withList(peer, 'pin add -', rows.map((row) => JSON.stringify(row)).join('\n'))).toMatchObject({
      code: 0
    })
  })

  it.each(['csv', 'json'])('in %s carries the pins into an empty cluster', async (format) => {
    const other = await startAlone()
    const list = await ctl(peer, `--enc ${format} pin ls`)
    expect(await withList(other, 'pin import --keep-replication --from -', list)).toMatchObject({ code: 0, stderr: '' })
    const expected = (await pinsOf(peer)).map(({ cid, name, mode, replicationFactorMax, metadata }) => {
      return { cid, name, mode, replicationFactorMin: 1, replicationFactorMax, metadata }
    })
    expect(expected.map(({ name }) => name).sort()).toEqual(NAMES.toSorted())
    expect(await pinsOf(other)).toMatchObject(expected)
  })

  it.each(['csv', 'json'])('in %s changes no pin if nobody has edited it', async (format) => {
    const before = await pinsOf(peer)
    expect(await withList(peer, 'pin set -', await ctl(peer, `--enc ${format} pin ls`))).toMatchObject({ code: 0 })
    expect(await pinsOf(peer)).toEqual(before)
  })

  it.each([
    ['pin add', `would change ${first} (a, "b"): name from`],
    ['pin set', `would change ${first} (a, "b"): name from "a, \\"b\\"" to "new"\n`],
    ['pin rm', first],
    ['pin import --from', `would add ${inlineCid('absent')} other`]
  ])('is previewed by %s', async (command, text) => {
    const before = await pinsOf(peer)
    const words = command.replace(/^pin \w+/, '$& --dry-run')
    const { stdout } = await withList(peer, `${words} -`, `cid,name\n${first},new\n${inlineCid('absent')},other`)
    expect(stdout).toContain(text)
    expect(await pinsOf(peer)).toEqual(before)
  })

  it.each([
    ['policy', 'gold', /policy/],
    ['expire_at', '2020-01-31T00:00:00Z', /expir/i],
    ['expire_at', 'soon', /\(named\): .*invalid/]
  ])('refuses the %s %s, in a dry run too, unless the command ignores options', async (column, value, reason) => {
    const before = await pinsOf(peer)
    const list = `cid,name,${column}\n${first},named,${value}\n`
    for (const command of ['pin add', 'pin add --dry-run', 'pin set', 'pin set --dry-run']) {
      const { code, stderr } = await withList(peer, `${command} -`, list)
      expect([command, code !== 0, stderr]).toEqual([command, true, expect.stringMatching(reason)])
    }
    expect(await withList(peer, 'pin rm --dry-run -', list)).toMatchObject({ code: 0 })
    expect(await pinsOf(peer)).toEqual(before)
  })

  it('renames pins, keeps their other options, and reports each bad row', async () => {
    const before = await pinsOf(peer)
    const list = `CID;Name\n${first};renamed\nnonsense;x\n${inlineCid('absent')};lost\n${second};also\n`
    const { code, stderr } = await withList(peer, 'pin set -', list)
    expect(code).toBe(2)
    expect(stderr).toContain('row 3: invalid CID "nonsense"')
    expect(stderr).toContain(`row 4: ${inlineCid('absent')} (lost): `)
    const names = { [first]: 'renamed', [second]: 'also' }
    expect(await pinsOf(peer)).toMatchObject(
      before.map(({ cid, name, mode, metadata, replicationFactorMax }) => {
        return { name: names[String(cid)] ?? name, mode, metadata, replicationFactorMax }
      })
    )
  })

  it('has each option reported that an import drops, and prunes nothing if it is cut', async () => {
    const kept = inlineCid('kept')
    const cut = inlineCid('cut')
    const list = `cid,name,expire_at,policy,type\n${kept},k,2040-01-01T00:00:00Z,cold,meta-pin\n${cut},"c",,,\n`
    expect(await withList(peer, 'pin import --from -', list)).toMatchObject({
      code: 0,
      stderr: `warning: ${kept} (k): dropped the expiry 2040-01-01T00:00:00Z and the policy "cold" and the sharding\n`
    })
    const before = await pinsOf(peer)
    expect((await withList(peer, 'pin import --prune --force --from -', list.slice(0, -5))).code).toBe(1)
    expect(await pinsOf(peer)).toEqual(before)
  })
})

describe('in a cluster of two peers', () => {
  /** The size, the collection and the replicas of each pin of the operator. */
  const CONTENT = [
    [50_000, 'maps', 2],
    [7000, 'maps', 1],
    [90_000, 'letters', 1],
    [300, '', 2]
  ] as const
  let peer: Peer

  beforeAll(async () => {
    const cluster = stack.use(new TestCluster({ env: { CLUSTER_PINRECOVERINTERVAL: '2s' } }))
    peer = await cluster.add(OUR_BINS, EMBEDDED)
    await cluster.add(OUR_BINS, EMBEDDED)
    await cluster.settled()
    for (const [size, collection, replicas] of CONTENT) {
      const query = `raw-leaves=true&replication=${replicas}&name=${size}${collection && `&meta-collection=${collection}`}`
      const body = files({ file: randomBytes(size / 2).toString('hex') })
      await (await fetch(`${peer.rest}/add?${query}`, { method: 'POST', body })).text()
    }
    await ctl(
      peer,
      `pin add --replication 1 --metadata collection=maps --name dead ${String(rawBlock(randomBytes(9)).cid)}`
    )
  })

  it('the totals equal the sums of the sizes, and count the unknown ones', async () => {
    await untilEqual(
      () => printed(peer, 'pin ls --by collection'),
      [
        {
          total: { pins: 5, bytes: 147_300, unknown: 1, stored_bytes: 197_600 },
          groups: [
            { value: 'letters', pins: 1, bytes: 90_000, unknown: 0, stored_bytes: 90_000 },
            { value: 'maps', pins: 3, bytes: 57_000, unknown: 1, stored_bytes: 107_000 },
            { value: '', pins: 1, bytes: 300, unknown: 0, stored_bytes: 600 }
          ]
        }
      ]
    )
    expect(await ctl(peer, 'pin ls --count --size')).toMatch(/147 kB +198 kB +1\n[^]*once for each pin[^]*omit 1 pin/)
  })

  it.each([
    ['--largest', '90000 50000 7000 300 dead'],
    ['--largest --limit 2', '90000 50000'],
    ['--largest --min-size 7kB --max-size 50kB', '50000 7000'],
    ['--largest --metadata collection=maps', '50000 7000 dead']
  ])('pin ls %s lists %s', async (flags, names) => {
    expect((await printed<Pin>(peer, `pin ls ${flags}`)).map(({ name }) => name).join(' ')).toBe(names)
  })

  it('the pages by size neither skip nor repeat a pin', async () => {
    const names: string[] = []
    for (let cursor: string | undefined = ''; cursor !== undefined;) {
      const page = await clientOf(peer).allocationPage(['all'], {
        order: 'largest',
        limit: 2,
        ...(cursor && { cursor })
      })
      names.push(...page.items.map(({ name }) => name))
      cursor = page.next
    }
    expect(names).toEqual(['90000', '50000', '7000', '300', 'dead'])
  })

  it('the overview has the usable space, and no forecast yet', async () => {
    expect(await ctl(peer, 'overview')).toMatch(/Usable space: \d.*\nGrowth: unknown\nFirst full peer: unknown/)
  })

  it('get --car returns each block of a dag-cbor DAG once, and writes no incomplete file', async () => {
    const leaf = rawBlock(randomBytes(1000))
    const child = cborBlock({ leaf: leaf.cid })
    const root = cborBlock({ again: leaf.cid, child: child.cid })
    const [input = '', output = '', broken = ''] = ['in', 'out', 'broken'].map((name) => join(peer.directory, name))
    writeFileSync(input, carOf(root, leaf, child))
    await ctl(peer, `add --format car --no-pin --local ${input}`)
    await ctl(peer, `get --car --output ${output} ${String(root.cid)}`)
    expect(hash('sha256', readFileSync(output))).toBe(hash('sha256', readFileSync(input)))
    expect((await peer.ctl('get', '--car', '--output', output, String(root.cid))).stderr).toContain('--force')

    const incomplete = cborBlock({ child: child.cid, absent: rawBlock(randomBytes(9)).cid })
    writeFileSync(input, carOf(incomplete))
    await ctl(peer, `add --format car --no-pin --local ${input}`)
    expect((await peer.ctl('get', '--car', '--output', broken, String(incomplete.cid))).code).not.toBe(0)
    expect(existsSync(broken)).toBe(false)
  })

  it('the totals of a user include only the pins of that user', async () => {
    await ctl(peer, 'user add --role admin root')
    const admin = await ctl(peer, 'token add --user root')
    await ctl(peer, `--token ${admin} user add alice`)
    const token = await ctl(peer, `--token ${admin} token add --user alice`)
    const [shared] = await Array.fromAsync(clientOf(peer, admin).allocations(['all'], { name: '7000' }))
    await ctl(peer, `--token ${token} pin add --metadata collection=mine ${String(shared?.cid)}`)
    const groupsOf = async (as: string, by: 'owner' | 'metadata.collection'): Promise<unknown[]> =>
      (await clientOf(peer, as).allocationTotals({ by })).groups.map(({ value, pins, bytes }) => [value, pins, bytes])
    await untilEqual(() => groupsOf(token, 'metadata.collection'), [['mine', 1, 7000]])
    expect(await groupsOf(token, 'owner')).toEqual([['alice', 1, 7000]])
    expect(await groupsOf(admin, 'owner')).toEqual([
      ['', 5, 147_300],
      ['alice', 1, 7000]
    ])
    await expect(clientOf(peer, token).allocationTotals({ owner: 'root' })).rejects.toMatchObject({ status: 403 })
  })
})

it('advises the earlier key only for the earlier version of an alias', async () => {
  const peer = await startAlone()
  const [file = '', old = '', current = '', output = ''] = ['file', 'old', 'new', 'out'].map((name) =>
    join(peer.directory, name)
  )
  for (const key of [old, current]) {
    writeFileSync(file, key)
    await ctl(peer, `key add --key-file ${key}`)
    await ctl(peer, `add --wait --encrypt --force --key-file ${key} --alias notes ${file}`)
  }
  const { stderr } = await peer.ctl('get', '--key-file', current, '--output', output, '@notes@1')
  expect(stderr).toMatch(/hint: After a key change, .* repeat this command once with "--key-file/)
})
