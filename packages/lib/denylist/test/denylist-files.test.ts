import { appendFile, mkdir, rename, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { denylistDirectories, DenylistFiles, formatHeader, formatRule } from '../src/index.ts'

let directory: string
let lists: DenylistFiles

const at = (name: string): string => join(directory, name)
const denied = (): string => ['a', 'b', 'c', 'cc'].filter((name) => lists.deniesName(name)).join()
const untilDenied = (names: string): Promise<unknown> => until(`${names} are denied`, () => denied() === names)

async function put(name: string, text: string | Buffer): Promise<void> {
  await mkdir(dirname(at(name)), { recursive: true })
  await writeFile(at('new'), text)
  await rename(at('new'), at(name))
}

beforeEach(async () => {
  directory = await temporaryDirectory()
  lists = new DenylistFiles({ directories: [at('etc'), at('repo')], independentFile: at('own.deny'), interval: 20 })
})

afterEach(async () => {
  await lists.stop()
  await removeDirectory(directory)
})

it('lets later files and directories override earlier ones', async () => {
  await put('etc/1.deny', `${formatHeader('a: list')}/ipns/a\n/ipns/b\n/ipns/c`)
  await put('etc/2.deny', 'hints:\r\n  x: y\r\n---\r\n!/ipns/a\r\n!/ipns/b\r\n')
  await put('repo/nested/0.deny', '---\n/ipns/a\n')
  await put('repo/other.txt', '/ipns/b\n')
  await lists.start()
  expect([denied(), lists.problems]).toEqual(['a,c', []])
  expect(lists.deniesName('a', 'any/path')).toBe(true)
})

it.each([false, true])('ignores and reports a rule for an empty block (hashed: %s)', async (hashed) => {
  const empty = CID.parse('QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn')
  const ignored: string[] = []
  lists = new DenylistFiles({ directories: [at('etc')], onIgnored: (message) => ignored.push(message) })
  await put('etc/1.deny', formatRule(empty.toV1(), { hashed }))
  await lists.start()
  const { bytes } = empty.multihash
  expect([lists.denies(empty), lists.deniesMultihash(bytes), lists.deniesLocally(bytes)]).toEqual([false, false, false])
  expect([ignored, lists.problems]).toEqual([[expect.stringContaining(empty.toString())], []])
})

it('applies no negation between the independent file and the others', async () => {
  await put('own.deny', '/ipns/a\n!/ipns/b\n')
  await put('repo/z.deny', '!/ipns/a\n/ipns/b\n')
  await lists.start()
  expect(denied()).toBe('a,b')
})

it('follows a file that is created, appended to, edited and removed', async () => {
  await lists.start()
  await put('etc/x.deny', '/ipns/a\n')
  await untilDenied('a')
  await writeFile(at('etc/x.deny'), '/ipns/b\n# longer\n', { flag: 'r+' })
  await untilDenied('b')
  await appendFile(at('etc/x.deny'), '/ipns/c')
  await untilDenied('b,c')
  await appendFile(at('etc/x.deny'), 'c\n!/ipns/b\n')
  await untilDenied('cc')
  await rm(at('etc'), { recursive: true })
  await untilDenied('')
})

it('reports malformed lines, and applies the others', async () => {
  await put(
    'etc/x.deny',
    `name: x\n---\n/ipfs/x\n/ipns/a\n/ipns/b ${'x'.repeat(3 << 20)}\n/ipns/c ${'x'.repeat(1e5)}\n`
  )
  await lists.start()
  expect(denied()).toBe('a,c')
  expect(lists.problems).toEqual([
    `${at('etc/x.deny')}: malformed lines skipped: 2 (line 3: invalid CID; line 5: longer than 2 MiB)`
  ])
})

it.each(['version: 2', 'name: [', '/ipns/c'])('keeps the previous rules while the header is "%s"', async (header) => {
  await put('etc/x.deny', '/ipns/a\n')
  await lists.start()
  await put('etc/x.deny', `${header}\n---\n/ipns/b\n`)
  await until('the header is reported', () => lists.problems.join().includes('header'))
  expect(denied()).toBe('a')
  await put('etc/x.deny', '/ipns/b\n')
  await until('the file is loaded', () => denied() === 'b' && lists.problems.length === 0)
})

it.each([
  [{}, undefined, []],
  [{ HOME: '/h' }, undefined, ['/h/.config/ipfs', '/h/.ipfs']],
  [{ HOME: '/h', XDG_CONFIG_HOME: '/x', IPFS_PATH: '/k' }, undefined, ['/x/ipfs', '/k']],
  [{ IPFS_PATH: '/k' }, '/repo', ['/repo']]
])('searches the directories of Kubo for %j and the repository %s', (env, repo, parents) => {
  expect(denylistDirectories(env, repo)).toEqual(['/etc/ipfs', ...parents].map((parent) => `${parent}/denylists`))
})

it('keeps the rules of a list while its encoding is invalid, and applies its valid lines', async () => {
  await put('etc/1.deny', '/ipns/a\n')
  await lists.start()
  await put('etc/1.deny', Buffer.from('# café\n/ipns/b\n', 'latin1'))
  await untilDenied('a,b')
  await until('the problem is reported', () => /line 1 of .*1\.deny is not valid UTF-8/.test(lists.problems.join()))
  await put('etc/1.deny', '/ipns/c\n')
  await untilDenied('c')
})

it('follows appends to a list in UTF-16', async () => {
  await put('etc/1.deny', Buffer.from('\uFEFFname: x\r\n---\r\n/ipns/a\r\n', 'utf16le'))
  await lists.start()
  await appendFile(at('etc/1.deny'), Buffer.from('/ipns/b\r\n', 'utf16le'))
  await untilDenied('a,b')
  expect(lists.problems).toEqual([])
})
