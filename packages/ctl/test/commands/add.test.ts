import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { run } from '../run.ts'

const FIRST = { name: 'a', cid: 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm', size: 3 }
const LAST = { name: '', cid: 'QmUziqrwUSLDmuMXZtZTRxdaMy5DcueT39tjiE8zXejjUd', size: 9 }
const HOLDERS = [
  '12D3KooWA768LzHMatxkjD1f9DrYW375GZJr6MHPCNEdDtHeTNRt',
  '12D3KooWAk2z2zZL2UeA69uzy7WHGC9JFJ4LHuJy27BhWwGppLXw'
]

let directory = ''
let file = ''

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'ctl-'))
  file = join(directory, 'a')
  await writeFile(file, 'abc')
})

afterAll(() => rm(directory, { recursive: true }))

async function add(
  flags: readonly string[],
  error?: string
): Promise<{ status: number; stdout: string; requests: string }> {
  await using peer = await cannedPeer((request) => {
    if (request.startsWith('POST')) return { stream: [FIRST, LAST], ...(error === undefined ? {} : { error }) }
    return { document: { cid: LAST.cid, replication_factor_min: -1, peer_map: { peer: { status: 'pinned' } } } }
  })
  const { status, stdout } = await run([
    ...flags.filter((flag) => flag === '--enc=json'),
    '--host',
    peer.host,
    'add',
    ...flags.filter((flag) => flag !== '--enc=json'),
    file
  ])
  return { status, stdout, requests: peer.requests.join('\n') }
}

describe('add', () => {
  it.each([
    [[], `added ${FIRST.cid} a\nadded ${LAST.cid} \n`],
    [['-q'], `${FIRST.cid}\n${LAST.cid}\n`],
    [['-Q'], `${LAST.cid}\n`],
    [['--no-stream'], `added ${FIRST.cid} a\nadded ${LAST.cid} \n`],
    [['--no-stream', '-Q'], `${LAST.cid}\n`]
  ])('%j', async (flags, expected) => {
    expect(await add(flags)).toMatchObject({ status: 0, stdout: expected })
  })

  it('sends the size of large content as a hint, unless --size-hint overrides it', async () => {
    await writeFile(join(directory, 'large'), Buffer.alloc(2_000_000))
    await writeFile(join(directory, '.hidden'), '1234')
    const hintOf = async (...flags: string[]) => /size-hint=(\d+)/.exec((await add(flags)).requests)?.[1]
    expect(await hintOf()).toBeUndefined()
    expect(await hintOf('-r', directory)).toBe('2000006')
    expect(await hintOf('-r', '-H', directory)).toBe('2000010')
    expect(await hintOf('--size-hint=5GB')).toBe('5000000000')
    expect(await hintOf('--size-hint=0', '-r', directory)).toBeUndefined()
    expect(await add([`--size-hint=${2n ** 63n}`])).toMatchObject({ status: 1, requests: '' })
  })

  it.each([
    ['one holder if none has any of the sample', [0, 1, 2, 3, 4], 1],
    ['all holders if one has a part of the sample', [1, 2, 3, 4], 2]
  ])('asks %s', async (_, missing, expected) => {
    const path = join(directory, 'four-blocks')
    await using _removal = { [Symbol.asyncDispose]: () => rm(path) }
    await writeFile(path, Buffer.concat([1, 2, 3, 4].map((byte) => Buffer.alloc(256 << 10, byte))))
    await using peer = await cannedPeer((request) =>
      request.startsWith('POST /add/missing') ? { document: { missing, holders: HOLDERS } } : { stream: [LAST] }
    )
    await run(['--host', peer.host, 'add', '--raw-leaves', path])
    const query = peer.requests.findLast((request) => request.startsWith('POST /add/missing'))
    expect(HOLDERS.filter((holder) => query?.includes(holder))).toEqual(HOLDERS.slice(0, expected))
  })

  it('prints the results before a failure, and does not wait', async () => {
    for (const flags of [[], ['-q'], ['-Q'], ['--no-stream']]) {
      const { status, stdout, requests } = await add([...flags, '--wait'], 'no space')
      expect(status).toBe(2)
      expect(stdout).toContain(LAST.cid)
      expect(stdout).toMatch(/Code: 500\n {2}Message: no space\n$/)
      expect(requests).not.toContain('GET')
    }
  })

  it.each([
    [['--hash', 'sha3-512'], 'cid-version=1&format=unixfs&hash=sha3-512', 'raw-leaves=true'],
    [['--cid-version', '1'], 'cid-version=1', 'raw-leaves=true'],
    [['--format', 'zip', '--layout', 'odd'], 'format=zip', 'layout=odd'],
    [['-w'], 'wrap-with-directory=true', 'raw-leaves=false'],
    [['--no-pin', '--local', '-H', '-r'], 'hidden=true', 'local=true&mode=recursive&name=&no-pin=true'],
    [['--name', 'my name', '--metadata', 'k2=v=2'], 'meta-k2=v%3D2', 'name=my+name'],
    [['--allocations', 'notapeer'], 'user-allocations=&', 'shard=false']
  ])('sends %j', async (flags, ...expected) => {
    const { requests } = await add(flags)
    for (const part of expected) expect(requests).toContain(part)
  })

  it('sends the redundancy if the peer supports it, and prints the result', async () => {
    const redundancy = '3 data and 2 parity shards: any 2 peers may be lost'
    for (const version of ['1.1.6+ts.1', '1.1.6']) {
      await using peer = await cannedPeer((request) =>
        request.startsWith('POST') ? { stream: [{ ...LAST, redundancy: redundancy }] } : { document: { version } }
      )
      const { status, stderr } = await run(['--host', peer.host, 'add', '--redundancy', 'standard', file])
      const isKnown = version !== '1.1.6'
      expect({ status, isSent: peer.requests.join().includes('redundancy=standard') }).toEqual({
        status: isKnown ? 0 : 1,
        isSent: isKnown
      })
      expect(stderr).toContain(isKnown ? redundancy : 'which cannot use erasure coding')
    }
    expect((await add(['--redundancy', 'most'])).requests).toBe('')
  })

  it('sends the erasure code, and prints the tolerated losses once', async () => {
    const redundancy = '4 data and 2 parity shards: any peer may be lost'
    const outputs = [
      { name: '', cid: null, redundancy: redundancy },
      { ...LAST, redundancy: redundancy }
    ]
    await using peer = await cannedPeer((request) =>
      request.startsWith('POST') ? { stream: outputs } : { document: { version: '1.1.6+ts.1' } }
    )
    const words = ['--parity-shards', '3', '--shard-size', '1000000']
    const { status, stdout, stderr } = await run(['--host', peer.host, 'add', ...words, file])
    expect({ status, stdout }).toEqual({ status: 0, stdout: `added ${LAST.cid} \n` })
    expect(stderr.split(redundancy)).toHaveLength(2)
    expect(peer.requests.join()).toMatch(/data-shards=4&erasure=true&.*parity-shards=3&.*shard-size=1000000/)
  })

  it.each([
    [['--redundancy', 'strong', '--data-shards', '4'], 'redundancy strong uses 6 data and 3 parity shards, not 4 and 2']
  ])('rejects %j', async (flags, reason) => {
    const { status, stderr } = await run(['add', ...flags, file])
    expect({ status, stderr }).toEqual({ status: 1, stderr: expect.stringContaining(reason) })
  })

  it('wraps several paths in a directory', async () => {
    expect((await add([file])).requests).toContain('wrap-with-directory=true')
  })

  it.each([
    [0, ['suspect unpinned', 'repairing pinning', 'healthy pinned']],
    [1, ['repairing pinning', 'suspect pin_error']],
    [1, ['lost down']],
    [62, ['repairing pinning']]
  ])('exits with %d after waiting for a shard that is %j', async (expected, steps) => {
    let count = 0
    await using peer = await cannedPeer((request) => {
      if (request.startsWith('POST')) return { stream: [LAST] }
      if (!request.startsWith('GET /erasure')) return { document: { cid: LAST.cid, type: 'meta-pin', max_depth: -1 } }
      const [state, status] = steps[Math.min(count++, steps.length - 1)]!.split(' ')
      const shards = [{ shard: FIRST.cid, state, holders: [{ status }] }]
      return { document: { cid: LAST.cid, state: state === 'healthy' ? 'crowded' : 'endangered', shards } }
    })
    const timeout = expected === 62 ? '100ms' : '0s'
    const { status, stdout } = await run(['--host', peer.host, 'add', '-Q', '--wait', '--wait-timeout', timeout, file])
    expect([status, stdout, count >= steps.length]).toEqual([expected, `${LAST.cid}\n`, true])
  })

  it('waits for the number of replicas of the pin', async () => {
    const { status, requests } = await add(['--wait', '-Q'])
    expect(status).toBe(0)
    expect(requests).toContain(`GET /allocations/${LAST.cid}`)
    expect(requests).toContain(`GET /pins/${LAST.cid}?local=false`)
  })

  it('names the URL that could not be fetched', async () => {
    await using peer = await cannedPeer(() => ({ stream: [] }))
    const { status, stdout } = await run(['--host', peer.host, 'add', 'http://127.0.0.1:1/x'])
    expect(status).toBe(1)
    expect(stdout).toMatch(
      /Code: 0\n {2}Message: Post "http:[^"]*\/add\?[^"]*": Get "http:\/\/127\.0\.0\.1:1\/x": dial tcp 127\.0\.0\.1:1: connect: connection refused\n$/
    )
  })
})
