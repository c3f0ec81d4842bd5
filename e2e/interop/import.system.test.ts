import { chmodSync, mkdirSync, readFileSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { noise } from '@ipfs-cluster/testing/core/content/import/support'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { encodeEntries } from '../../packages/client/src/add/multipart.ts'
import { localEntries } from '../../packages/snapshots/src/files/walk.ts'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Namespace } from '../harness/namespace.ts'
import { Peer } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'
import { accepts, CAR_FORMS } from './car-forms.shared.ts'

const HASHES = [
  'sha1',
  'sha2-512',
  'sha3-224',
  'sha3-256',
  'sha3-384',
  'sha3-512',
  'shake-256',
  'keccak-256',
  'keccak-512',
  'blake3',
  'dbl-sha2-256',
  'blake2b-160',
  'blake2b-256',
  'blake2b-512',
  'blake2s-256'
]

/** Options of `ipfs add`, and the input if it is not `tree`. */
const IMPORTS = [
  ...HASHES.map((hash) => `hash=${hash}`),
  'hash=identity tree/small',
  'cid-version=1',
  'raw-leaves=true',
  'chunker=rabin-64-128-256',
  'chunker=buzhash large',
  'chunker=size-100&max-file-links=2',
  'chunker=size-100&max-file-links=3&trickle=true',
  'max-directory-links=3',
  'max-directory-links=40',
  'max-directory-links=3&max-hamt-fanout=8',
  'max-directory-links=3&max-hamt-fanout=1024',
  'inline=true',
  'inline=true tree/small',
  'inline=true&inline-limit=128&cid-version=1',
  'inline=true&inline-limit=100&max-directory-links=3&max-hamt-fanout=8',
  'empty-dirs=false',
  'empty-dirs=false tree/vacant',
  'mode=420',
  'mode=493&wrap-with-directory=true',
  'mode=2541&cid-version=1&chunker=size-100&max-file-links=8',
  'mtime=1600000000&mtime-nsecs=5&trickle=true',
  'mtime=-1&max-directory-links=3',
  'mtime=1&inline=true',
  'preserve-mode=true',
  'preserve-mode=true&mode=448&preserve-mtime=true&mtime=7',
  'preserve-mtime=true&wrap-with-directory=true',
  'profile=unixfs-v0-2015 large',
  'profile=unixfs-v1-2025 large',
  'profile=unixfs-v1-2025&chunker=size-6',
  'profile=unixfs-v1-2025&raw-leaves=false',
  'profile=unixfs-v1-2025&cid-version=0',
  // The 40 links of `many` take 1,440 bytes, and its block 1,844 with CIDv1.
  'hamt-threshold=1439',
  'hamt-threshold=1440',
  'profile=unixfs-v1-2025&hamt-threshold=1843',
  'profile=unixfs-v1-2025&hamt-threshold=1844',
  'hamt-threshold=100&hamt-size-estimation=disabled'
]

/** Flags of `ipfs add` that select files in the client, or that do not affect the DAG. */
const OTHER_FLAGS = [
  'recursive',
  'dereference-args',
  'dereference-symlinks',
  'stdin-name',
  'hidden',
  'ignore',
  'ignore-rules-path',
  'quiet',
  'quieter',
  'silent',
  'progress',
  'only-hash',
  'pin',
  'pin-name',
  'to-files',
  'nocopy',
  'fscache',
  'fast-provide-root',
  'fast-provide-dag',
  'fast-provide-wait'
]

function writeInputs(directory: string): void {
  const tree = join(directory, 'tree')
  for (const name of ['many', 'vacant', 'outer/inner']) mkdirSync(join(tree, name), { recursive: true })
  for (let i = 10; i < 50; i++) writeFileSync(join(tree, 'many', String(i)), String(i))
  for (const [name, size] of Object.entries({ empty: 0, small: 5, medium: 6400, '../large': 1_500_000 }))
    writeFileSync(join(tree, name), noise(size))
  symlinkSync('small', join(tree, 'link'))
  chmodSync(join(tree, 'medium'), 0o4750)
  chmodSync(join(tree, 'outer'), 0o3775)
  utimesSync(join(tree, 'empty'), 0, 0)
}

needs('kubo', 'namespaces').describe('imports', () => {
  const stack = new AsyncDisposableStack()
  let directory: string
  let peer: Peer
  let initialConfig: string

  async function ipfs(...args: string[]): Promise<string> {
    const env = { HOME: directory, IPFS_PATH: join(directory, 'offline'), IPFS_TELEMETRY: 'off' }
    const { code, stdout, stderr } = await runProgram(pathOf('kubo'), args, { env, prefix: peer.prefix })
    if (code !== 0) throw new Error(stderr)
    return stdout.trim()
  }

  async function kuboCid(query: string, path: string): Promise<string> {
    writeFileSync(join(directory, 'offline/config'), initialConfig)
    const flags: string[] = []
    for (const [name, value] of new URLSearchParams(query)) {
      if (name === 'profile') await ipfs('config', 'profile', 'apply', value)
      else if (name === 'hamt-threshold') await ipfs('config', 'Import.UnixFSHAMTDirectorySizeThreshold', value)
      else if (name === 'hamt-size-estimation') await ipfs('config', 'Import.UnixFSHAMTDirectorySizeEstimation', value)
      else flags.push(`--${name}=${value}`)
    }
    return ipfs('add', '-Qr', ...flags, path)
  }

  /** Returns the last line of the response. */
  async function upload(url: string, path: string): Promise<string | undefined> {
    const entries = await localEntries(path, { recursive: true, hidden: true, preserveMode: true })
    const body = Buffer.concat(await Array.fromAsync(encodeEntries(entries, 'boundary')))
    const headers = { 'Content-Type': 'multipart/form-data; boundary=boundary' }
    return (await (await fetch(url, { method: 'POST', headers, body })).text()).trim().split('\n').at(-1)
  }

  beforeAll(async () => {
    directory = stack.use(temporaryDirectory()).path
    const namespace = stack.use(await Namespace.open())
    writeInputs(directory)
    peer = stack.adopt(await Peer.init({ directory, namespace }), async (each) => void (await each.stop()))
    await peer.start()
    await ipfs('init', '--profile=test')
    initialConfig = readFileSync(join(directory, 'offline/config'), 'utf8')
  })
  afterAll(() => stack.disposeAsync())

  it('cover every flag of ipfs add', async () => {
    const flags = Array.from(
      (await ipfs('commands', '--flags')).matchAll(/^ipfs add --(\S+)/gm),
      ([, name = '']) => name
    )
    const covered = new Set([...OTHER_FLAGS, ...new URLSearchParams(IMPORTS.join('&')).keys()])
    expect(flags).toContain('chunker')
    expect(flags.filter((name) => !covered.has(name))).toEqual([])
  })

  it.each(IMPORTS)("give Kubo's CID with ctl and on the embedded node: %s", async (row) => {
    const [query = '', input = 'tree'] = row.split(' ')
    const path = join(directory, input)
    // Only the APIs take nanoseconds.
    const ctlQuery = query.replace('&mtime-nsecs=5', '')
    const flags = ctlQuery
      .replace('trickle=true', 'layout=trickle')
      .replace(/(?<![\w-])mode=/, 'file-mode=')
      .replace('100&hamt-size-estimation=disabled', '0')
      .split('&')
      .map((flag) => `--${flag}`)
    const [cid, added] = await Promise.all([kuboCid(ctlQuery, path), peer.ctl('add', '-Q', '-r', ...flags, path)])
    expect(added).toEqual({ code: 0, stdout: `${cid}\n`, stderr: '' })
    if (input === 'tree') {
      const file = `${cid}${query.includes('wrap') ? '/tree' : ''}/many/42`
      expect(await (await fetch(`${peer.gateway}/ipfs/${file}`)).text()).toBe('42')
    }
    const expected = ctlQuery === query ? cid : await kuboCid(query, path)
    expect(await upload(`${peer.ipfsRpc}/add?${query}`, path)).toContain(expected)
  })

  it.each([
    'max-file-links=1',
    'max-directory-links=-1',
    'max-hamt-fanout=12',
    'inline-limit=129&inline=true',
    'raw-leaves=true&mtime=1',
    'mtime-nsecs=1',
    'profile=other',
    'hamt-size-estimation=other'
  ])('name an invalid option: %s', async (query) => {
    for (const api of [peer.rest, peer.ipfsRpc]) {
      expect(await upload(`${api}/add?stream-channels=false&${query}`, join(directory, 'tree/small'))).toContain(
        query.split('=')[0]
      )
    }
  })

  it.each([...CAR_FORMS])('accept a CAR if Kubo or the Go release does: $name', async (car) => {
    const path = join(directory, 'test.car')
    writeFileSync(path, car.bytes)
    expect({
      kubo: (await ipfs('dag', 'import', path).catch(() => '')).includes(car.root),
      cluster: await accepts(`${peer.rest}/add?format=car&stream-channels=false`, car),
      node: await accepts(`${peer.ipfsRpc}/dag/import`, car)
    }).toEqual({ kubo: car.kubo ?? expect.any(Boolean), cluster: car.kubo || car.go, node: car.kubo || car.go })
  })
})
