import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'

const LARGE = randomBytes(5_000_000)
const FILES: Readonly<Record<string, Buffer>> = {
  '50 % of #1?.txt': Buffer.from('percent'),
  ' "quotes" \\ & <b>.html': Buffer.from('<script>alert(1)</script>'),
  'Köln 🙂': Buffer.from('unicode'),
  empty: Buffer.alloc(0),
  'sub/large file': LARGE
}
const UNKNOWN = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'

/** Content is on one peer, and the other one is asked for it. */
describe('content', () => {
  const directory = temporaryDirectory()
  const cluster = new TestCluster()
  let other: Peer
  let root: string

  beforeAll(async () => {
    const source = join(directory.path, 'source')
    mkdirSync(join(source, 'sub'), { recursive: true })
    for (const [name, content] of Object.entries(FILES)) writeFileSync(join(source, name), content)
    symlinkSync('sub/large file', join(source, 'link'))
    const holder = await cluster.add(OUR_BINS, { ipfsPort: undefined })
    other = await cluster.add(OUR_BINS, { ipfsPort: undefined })
    await cluster.settled()
    const words = ['--replication-min', '1', '--replication-max', '1', '--allocations', holder.id]
    const { stdout, stderr } = await holder.ctl('add', '-r', '-Q', ...words, source)
    expect(stderr).toBe('')
    root = stdout.trim()
  })

  afterAll(async () => {
    await cluster[Symbol.asyncDispose]()
    directory[Symbol.dispose]()
  })

  it('can be downloaded intact through any peer', async () => {
    const target = join(directory.path, 'target')
    expect(await other.ctl('get', root, '-o', target)).toMatchObject({ code: 0, stdout: '', stderr: '' })
    for (const [name, content] of Object.entries(FILES)) {
      expect([name, content.equals(readFileSync(join(target, name)))]).toEqual([name, true])
    }
    expect(LARGE.equals(readFileSync(join(target, 'link')))).toBe(true)
    expect(readdirSync(target)).toHaveLength(6)
    expect(await other.ctl('get', `${root}/50 % of #1?.txt`, '-o', '-')).toMatchObject({ code: 0, stdout: 'percent' })
  })

  it('can be read by byte range', async () => {
    const answer = await fetch(`${other.rest}/content/${root}/sub/large%20file`, {
      headers: { range: 'bytes=1000000-3999999' }
    })
    expect(answer.status).toBe(206)
    expect(LARGE.subarray(1_000_000, 4_000_000).equals(Buffer.from(await answer.arrayBuffer()))).toBe(true)
  })

  it('fails fast and leaves no file when unavailable', async () => {
    const begun = performance.now()
    for (const [path, reason] of [
      [UNKNOWN, 'is not available'],
      [`${root}/nope`, 'no link named'],
      ['bafybroken', 'error']
    ] as const) {
      const { code, stdout, stderr } = await other.ctl('get', path, '-o', join(directory.path, 'none'))
      expect([path, code === 0, stdout + stderr]).toEqual([path, false, expect.stringContaining(reason)])
    }
    expect(performance.now() - begun).toBeLessThan(30_000)
    expect(readdirSync(directory.path)).not.toContain('none')
  })
})
