import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { everyPin } from '../harness/replicas.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import type { Outcome } from '../harness/process.ts'
import { ipfsPins } from '../harness/pins.ts'
import { Program, runProgram } from '../harness/process.ts'
import { until } from '../harness/until.ts'

const CIDS = Array.from({ length: 300 }, (_, n) => rawCid(`listed ${n}`).toString())

/** Copies standard input, with pauses that leave the pipe partly full. */
const SLOW_READER = `
  const { readSync, writeSync } = require('node:fs')
  const chunk = Buffer.alloc(4096)
  const pause = new Int32Array(new SharedArrayBuffer(4))
  for (let size, total = 0; (size = readSync(0, chunk)) > 0;) {
    writeSync(1, chunk, 0, size)
    total += size
    if (total % 5 === 0) Atomics.wait(pause, 0, 0, 1)
  }
`

/** What `ipfs-cluster-ctl` has beyond the Go release, at peers that run. */
describe('ipfs-cluster-ctl extensions to the Go release', () => {
  const directory = temporaryDirectory()
  const cluster = new TestCluster({
    // Shortened metrics expire if a busy machine stalls a peer for three seconds. The peer then refuses the rest of a batch,
    // and only some of the 300 pins exist.
    intervals: 'default',
    env: { CLUSTER_REPLICATIONFACTORMIN: '1', CLUSTER_REPLICATIONFACTORMAX: '1', CLUSTER_STATESYNCINTERVAL: '30s' }
  })

  beforeAll(async () => {
    for (let i = 0; i < 3; i++) await cluster.add()
    await cluster.settled()
  })
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]()
    directory[Symbol.dispose]()
  })

  it('pins the CIDs on standard input', async () => {
    const lines = `${CIDS.join('\n')}\nnonsense\n`
    const { code, stdout, stderr } = await cluster
      .at(0)
      .ctlWithInput(lines, ['pin', 'add', '-', '--name', 'listed', '-r', '2'])
    expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringMatching(/^error : line 301: nonsense: .*\n$/) })
    expect(stdout.split('\n').slice(0, -1)).toEqual(
      CIDS.map((cid) => expect.stringMatching(new RegExp(`^${cid} \\| listed \\| PIN \\| Repl. Factor: 2--2 `)))
    )
  })

  it('backs up the running peer', async () => {
    const path = join(directory.path, 'backup.json')
    expect(await ctl('backup', 'export', path)).toEqual({ code: 0, stdout: '', stderr: '' })
    expect(readFileSync(path, 'utf8').match(/"listed"/g)).toHaveLength(CIDS.length)
  })

  it('writes its output exactly once to a slow pipe', async () => {
    const script = '"$0" "$@" | "$NODE" --eval "$READER"'
    const env = { NODE: process.execPath, READER: SLOW_READER }
    for (let run = 0; run < 8; run++) {
      const args = ['-c', script, join(OUR_BINS, 'ipfs-cluster-ctl'), ...host(), 'backup', 'export', '-']
      const { stdout } = await runProgram('/bin/sh', args, { env })
      // A backup has a header and a footer.
      expect(stdout.match(/\n/g)).toHaveLength(CIDS.length + 2)
    }
  })

  it('explains the allocation of a pin', async () => {
    const { code, stdout } = await ctl('status', '--why', CIDS[0] ?? '')
    expect(code).toBe(0)
    expect(stdout).toContain('Allocation: a new allocation would choose the same peers\n')
    for (const name of ['peer0', 'peer1', 'peer2'])
      expect(stdout).toMatch(new RegExp(`^${name} +(pinned|remote) +\\w`, 'm'))
    expect((await ctl('--enc', 'json', 'status', '--why', CIDS[0] ?? '')).stdout).toContain('"allocation": {')
  })

  it('watches the pinset', async () => {
    const cid = rawCid('watched').toString()
    const watching = new Program(join(OUR_BINS, 'ipfs-cluster-ctl'), [...host(), 'status', '--watch'])
    // What changed before it listened is not shown.
    for (let n = 0; !watching.stdout.includes(cid) && n < 100; n++) await ctl('pin', 'add', '--ns', cid)
    expect(CIDS.every((each) => watching.stdout.includes(each))).toBe(false)
    await watching.waitFor(new RegExp(`^${cid}:\\n( {4}> .*\\n)*? {4}> peer\\d +: PINNED`, 'm'), 60_000)
    await ctl('pin', 'rm', '--ns', cid)
    await watching.waitFor(new RegExp(`^${cid}:\\n( {4}> .*UNPINNED.*\\n){3}`, 'm'), 60_000)
    expect(await watching.stop('SIGINT')).toBe('SIGINT')
    expect(watching.stderr).toBe('')
  })

  it('prints the status as a table', async () => {
    const { stdout } = await ctl('--enc', 'table', 'status', ...CIDS.slice(0, 2))
    const [head, ...rows] = stdout.trimEnd().split('\n')
    expect(head).toMatch(/^CID +STATUS +PINNED +PEERS +NAME$/)
    expect(rows).toHaveLength(2)
    expect(new Set(rows.map((row) => row.indexOf('peer'))).size).toBe(1)
  })

  it('drains a peer', async () => {
    const { code, stdout } = await ctl('peers', 'drain', '--wait', 'peer2')
    expect(code).toBe(0)
    expect(stdout).toMatch(/^peer2: (\d+) of \1 pins moved\nThe drain is complete\. You can now stop peer2\./)
    expect((await ctl('pin', 'ls')).stdout).not.toContain(cluster.at(2).id)
    expect((await ctl('peers', 'maintenance')).stdout).toContain('peer2  drain  ')
    expect(await ctl('peers', 'drain', '--cancel', 'peer2')).toMatchObject({ code: 0, stdout: '' })
    expect((await ctl('peers', 'maintenance')).stdout).toBe('')
  })

  it('plans a rebalance and reports its progress', async () => {
    expect((await ctl('rebalance', '--dry-run')).stdout).toMatch(/^Plan: \d+ moves?\./)
    expect((await ctl('rebalance', '--status')).stdout).toMatch(/^idle( +\d+){4}$/m)
  })

  it('changes the replication factor of all pins and preserves other options', async () => {
    const listed = async (): Promise<string> => (await ctl('pin', 'ls', '--name', 'listed', '--count')).stdout
    expect(await listed()).toBe(`${CIDS.length}\n`)
    expect((await ctl('pin', 'set', '--all', '-r', '3')).code).toBe(0)
    expect(await listed()).toBe(`${CIDS.length}\n`)
    for (const peer of cluster.peers) {
      await until(async () => new Set(CIDS).isSubsetOf(new Set(await ipfsPins(peer.ipfsRpc))))
    }
  })

  it('removes all given pins and reports the failures', async () => {
    const unknown = rawCid('unknown').toString()
    const { code, stdout, stderr } = await ctl('pin', 'rm', unknown, ...CIDS)
    expect({ code, stderr }).toEqual({ code: 2, stderr: `error : ${unknown}: pin is not part of the pinset\n` })
    expect(stdout.split('\n').map((line) => line.split(' ', 1)[0])).toEqual([...CIDS, ''])
    for (const peer of cluster.peers) {
      await until(async () => new Set(CIDS).isDisjointFrom(new Set(await ipfsPins(peer.ipfsRpc))))
    }
  })

  it('keeps the preferred peer when a pin gets fewer replicas', async () => {
    const cid = CIDS[0]!
    for (const { id } of cluster.peers) {
      expect((await ctl('pin', 'add', '--no-status', cid, '-r', '3')).code).toBe(0)
      const { stdout } = await ctl('--enc', 'json', 'pin', 'set', cid, '-r', '1', '--allocations', id)
      expect(JSON.parse(stdout)).toMatchObject({ allocations: [id] })
    }
    expect((await ctl('pin', 'rm', '--wait', cid)).code).toBe(0)
  })

  it('decommissions a peer and reports it as down', async () => {
    const leaving = cluster.at(2)
    expect((await ctl('pin', 'add', ...CIDS.slice(0, 20), '-r', '2')).code).toBe(0)
    expect(await ctl('peers', 'drain', '--wait', 'peer2')).toMatchObject({ code: 0 })
    const staying = cluster.peers.slice(0, 2)
    const view = { peers: staying, asked: first() }
    await everyPin(CIDS.slice(0, 20), view, ({ held, allocations }) => held === 2 && !allocations.includes(leaving.id))
    await leaving.stop()
    const gone = new RegExp(
      `^${leaving.id} \\| peer2 \\| Down, last seen: .* \\| Pins: 0 \\| draining, may retain replicas$`,
      'm'
    )
    await until(async () => gone.test((await ctl('peers', 'ls', '--all')).stdout))
    expect((await ctl('peers', 'ls')).stdout).not.toContain(leaving.id)
    expect((await ctl('--enc', 'table', 'peers', 'ls')).stdout).toMatch(
      / peer2 +down +- +0 .*; draining, may retain replicas$/m
    )
    // Its name is still good for commands.
    expect(await ctl('peers', 'cordon', '--cancel', 'peer2')).toMatchObject({ code: 2 })
    expect(await ctl('peers', 'drain', '--cancel', 'peer2')).toMatchObject({ code: 0 })
    expect((await ctl('peers', 'maintenance')).stdout).toBe('')
  })

  function host(): string[] {
    return ['--host', `/ip4/127.0.0.1/tcp/${first().restPort}`]
  }

  function first(): Peer {
    const [peer] = cluster.peers
    if (peer === undefined) throw new Error('there is no peer')
    return peer
  }

  const ctl = (...args: string[]): Promise<Outcome> => first().ctl(...args)
})
