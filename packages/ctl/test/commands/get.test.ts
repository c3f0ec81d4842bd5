import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  symlinkSync,
  writeFileSync
} from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { packTar } from 'modern-tar'
import type { TarHeader } from 'modern-tar'
import { cannedPeer, withStat } from '../canned-peer.ts'
import type { CannedResponse } from '../canned-peer.ts'
import { run } from '../run.ts'

const CID = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'

let directory = ''

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'ctl-get-'))
})

afterEach(() => rm(directory, { recursive: true }))

type Entry = Partial<TarHeader> & { name: string; content?: string }

/** Runs `get` with a peer that sends an archive without its last `cut` bytes. */
async function get(
  entries: readonly Entry[],
  words: readonly string[] = [],
  { path = CID, cut = 0 }: { path?: string; cut?: number } = {}
): Promise<{ status: number; stdout: string; stderr: string; requests: readonly string[] }> {
  const archive = await packTar(
    entries.map(({ content = '', ...header }) => ({
      header: { size: Buffer.byteLength(content), ...header },
      body: content
    }))
  )
  const answer: CannedResponse = (_request, response) => {
    response.writeHead(200, { 'content-type': 'application/x-tar' })
    response.write(archive.subarray(0, archive.length - cut))
    if (cut === 0) response.end()
    else setImmediate(() => response.destroy())
  }
  await using peer = await cannedPeer(withStat(() => answer))
  const outcome = await run(['--host', peer.host, 'get', ...words, path])
  return { ...outcome, requests: peer.requests.slice(-1) }
}

const directoryEntry = (name: string): Entry => ({ name: `${name}/`, type: 'directory' })

describe('get', () => {
  it('saves a file at the given path', async () => {
    const target = join(directory, 'new', 'deep')
    const { status, requests } = await get([{ name: 'a b', content: 'abc' }], ['-o', target], {
      path: `/ipfs/${CID}/x/a b`
    })
    expect([status, requests]).toEqual([0, [`GET /content/${CID}/x/a%20b?format=tar`]])
    expect(readFileSync(target, 'utf8')).toBe('abc')
    await get([{ name: 'a b', content: 'other' }], ['-o', target])
    expect(readFileSync(target, 'utf8')).toBe('other')
    await get([{ name: 'f', content: 'in directory' }], ['-o', directory], { path: `${CID}/f` })
    expect(readFileSync(join(directory, 'f'), 'utf8')).toBe('in directory')
    expect(readdirSync(directory).sort()).toEqual(['f', 'new'])
  })

  it('drops the setuid, setgid and sticky bits of a single file', async () => {
    await get([{ name: 'run', content: '#!', mode: 0o7755 }], ['-o', join(directory, 'run')])
    expect(lstatSync(join(directory, 'run')).mode & 0o7777).toBe(0o755 & ~process.umask())
  })

  it('replaces a symbolic link of an earlier get, and follows one that --output names', async () => {
    const [own, notes] = [join(directory, 'own'), join(directory, 'notes')]
    const path = `${CID}/notes`
    writeFileSync(own, 'mine')
    await get([{ name: 'notes', type: 'symlink', linkname: own }], ['-o', directory], { path })
    expect(readlinkSync(notes)).toBe(own)
    expect(await get([{ name: 'notes', content: 'foreign' }], ['-o', directory], { path })).toMatchObject({ status: 0 })
    expect([readFileSync(own, 'utf8'), readFileSync(notes, 'utf8')]).toEqual(['mine', 'foreign'])
    symlinkSync(own, join(directory, 'named'))
    await get([{ name: 'notes', content: 'wanted' }], ['-o', join(directory, 'named')], { path })
    expect(readFileSync(own, 'utf8')).toBe('wanted')
  })

  it.each<Entry>([
    { name: 'f', type: 'symlink', linkname: '../elsewhere' },
    { name: 'f', type: 'link', linkname: '../elsewhere' },
    { name: 'f', type: 'character-device' }
  ])('creates no $type at the path of --output', async (entry) => {
    expect(await get([entry], ['-o', join(directory, 'f')])).toMatchObject({ status: 1 })
    expect(readdirSync(directory)).toEqual([])
  })

  it('saves a directory with its content', async () => {
    const target = join(directory, 'd')
    const entries = [
      directoryEntry('d'),
      { name: 'd/back\\slash "é"\n', content: 'odd' },
      { name: 'd/run', content: '#!', mode: 0o4755 },
      directoryEntry('d/sub'),
      { name: 'd/sub/link', type: 'symlink' as const, linkname: '../run' },
      { name: 'd/sub/none' }
    ]
    expect(await get(entries, ['-o', target])).toMatchObject({ status: 0, stdout: '' })
    expect(readdirSync(target).sort()).toEqual(['back\\slash "é"\n', 'run', 'sub'])
    expect(lstatSync(join(target, 'run')).mode & 0o7777).toBe(0o755 & ~process.umask())
    expect(readlinkSync(join(target, 'sub', 'link'))).toBe('../run')
    expect(readFileSync(join(target, 'sub', 'none'), 'utf8')).toBe('')
  })

  it.each<[string, Entry[]]>([
    ['a step up', [{ name: 'd/../../out', content: 'x' }]],
    ['an absolute path', [{ name: 'd//out', content: 'x' }]],
    [
      'a link',
      [
        { name: 'd/l', type: 'symlink', linkname: '..' },
        { name: 'd/l/out', content: 'x' }
      ]
    ],
    [
      'a link in place of a file',
      [
        { name: 'd/l', type: 'symlink', linkname: '../out' },
        { name: 'd/l', content: 'x' }
      ]
    ],
    ['the directory itself', [{ name: 'd/.', content: 'x' }]],
    ['a device', [{ name: 'd/tty', type: 'character-device' }]]
  ])('writes nothing outside the directory: %s', async (_what, entries) => {
    const { status, stderr } = await get([directoryEntry('d'), ...entries], ['-o', join(directory, 'd')])
    expect([status, stderr]).toEqual([1, expect.stringContaining('error')])
    expect(readdirSync(directory)).toEqual([])
  })

  it('removes incomplete files, and keeps existing ones', async () => {
    const target = join(directory, 'f')
    writeFileSync(target, 'before')
    const large = 'x'.repeat(1_000_000)
    expect(await get([{ name: 'f', content: large }], ['-o', target], { cut: 500_000 })).toMatchObject({ status: 1 })
    expect(readFileSync(target, 'utf8')).toBe('before')
    const entries = [directoryEntry('d'), { name: 'd/a', content: 'a' }, { name: 'd/b', content: large }]
    expect(await get(entries, ['-o', join(directory, 'd')], { cut: 500_000 })).toMatchObject({ status: 1 })
    expect(readdirSync(directory)).toEqual(['f'])
  })

  it('prints the error of a response that is cut short', async () => {
    await using peer = await cannedPeer(
      withStat(() => (_request, response) => {
        response.writeHead(200, { trailer: 'X-Stream-Error' })
        response.addTrailers({ 'X-Stream-Error': `block ${CID} is not available: nobody has it` })
        void packTar([{ header: { name: 'f', size: 3 }, body: 'abc' }]).then((bytes) =>
          response.end(bytes.subarray(0, 513))
        )
      })
    )
    const outcome = await run(['--host', peer.host, 'get', CID, '-o', join(directory, 'f')])
    expect(outcome).toMatchObject({ status: 2, stderr: expect.stringContaining('nobody has it') })
    expect(readdirSync(directory)).toEqual([])
  })

  it('does not write into a directory with other content', async () => {
    const target = join(directory, 'd')
    mkdirSync(target)
    expect(await get([directoryEntry('d'), { name: 'd/a' }], ['-o', target])).toMatchObject({ status: 0 })
    const again = await get([directoryEntry('d'), { name: 'd/b' }], ['-o', target])
    expect(again).toMatchObject({ status: 1, stderr: expect.stringContaining(`${target} already exists`) })
    expect(readdirSync(target)).toEqual(['a'])
    symlinkSync(target, join(directory, 'l'))
    await get([{ name: 'l', content: 'x' }], ['-o', join(directory, 'a', 'l')])
    expect(existsSync(join(directory, 'a', 'l'))).toBe(true)
  })

  it('writes a file to standard output, a directory only as an archive', async () => {
    expect(await get([{ name: 'f', content: 'abc' }], ['-o', '-'])).toMatchObject({ status: 0, stdout: 'abc' })
    const refused = await get([directoryEntry('d')], ['-o', '-'])
    expect(refused).toMatchObject({ status: 1, stdout: '', stderr: expect.stringContaining('--tar') })
    const archived = await get([directoryEntry('d')], ['--tar', '-o', '-'])
    expect(archived).toMatchObject({ status: 0, stdout: expect.stringContaining('ustar') })
    await get([directoryEntry('d')], ['--tar', '-o', directory])
    expect(readdirSync(directory)).toEqual([`${CID}.tar`])
  })

  it('explains why content is not available', async () => {
    await using peer = await cannedPeer(() => ({
      document: { code: 504, message: `block ${CID} is not available: nobody has it` },
      status: 504
    }))
    const target = join(directory, 'f')
    const outcome = await run(['--host', peer.host, 'get', CID, '-o', target])
    expect(outcome).toMatchObject({ status: 2, stdout: '', stderr: expect.stringMatching(/^error : /) })
    expect(outcome.stderr).toContain('ipfs-cluster-ctl status')
    expect(readdirSync(directory)).toEqual([])
    for (const words of [['notacid'], ['/ipns/'], [], [CID, CID]]) {
      expect(await run(['--host', peer.host, 'get', ...words])).toMatchObject({ status: 1 })
    }
  })
})
