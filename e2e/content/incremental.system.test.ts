/** Incremental uploads and snapshots with embedded IPFS nodes. */
import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { defaultAddParams } from '@ipfs-cluster/api'
import type { AddParams } from '@ipfs-cluster/api'
import { afterAll, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { IncrementalUpload } from '../../packages/snapshots/src/writer/incremental.ts'
import type { LocalEntry } from '../../packages/snapshots/src/files/interface.ts'
import { PlainDag } from '../../packages/snapshots/src/writer/plain-dag.ts'
import { needs } from '../../scripts/jest/needs.ts'
import { shell, TOO_DEEP } from '../cli/encryption.shared.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Link } from '../harness/link.ts'
import { MIB, skipsStoredBlocks } from './incremental.shared.ts'
import { clientOf } from '../harness/client.ts'

/** Has every kind of entry that a snapshot keeps. */
const TREE = `
  mkdir -p home/.config home/empty home/shared && ln -s home link && cd home
  head -c 5M /dev/urandom > large; echo secret > .config/token; echo '#!' > 'run me+%20'; : > nothing; echo plain > encrypted-index.age; echo x > $'a\\nb'
  ln -s .config/token link; ln -s /nowhere dangling
  chmod 600 .config/token; chmod 777 shared; chmod 775 'run me+%20'; chmod 444 large; chmod 750 .
  touch -d @1577923200.999999999 large .config shared .; touch -d @-86400 nothing; cd ..`

const name = fc.constantFrom('a', 'b', 'é +%2F', '.hidden', 'caf\udce9', '\ufeffa')
const metadata = {
  mode: fc.option(fc.nat(0o7777), { nil: undefined }),
  mtimeNs: fc.option(fc.bigInt(-(10n ** 18n), 10n ** 19n), { nil: undefined })
}
const entries = fc
  .array(
    fc
      .oneof(
        fc.record({
          type: fc.constant('file' as const),
          content: fc.uint8Array({ maxLength: 600, size: 'max' }),
          ...metadata
        }),
        fc.record({ type: fc.constant('directory' as const), ...metadata }),
        fc.record({ type: fc.constant('symlink' as const), target: name, ...metadata })
      )
      .chain((entry) => fc.array(name, { maxLength: 2 }).map((parents) => ({ entry, parents }))),
    { minLength: 1, maxLength: 12 }
  )
  .map((all) =>
    all.map(({ entry, parents }, i): LocalEntry => ({ ...entry, name: ['root', ...parents, `entry${i}`].join('/') }))
  )

const options = fc.record(
  {
    wrap: fc.boolean(),
    layout: fc.constantFrom('balanced', 'trickle'),
    chunker: fc.constantFrom('', 'size-7', 'size-100', 'rabin-16-32-64', 'buzhash'),
    rawLeaves: fc.boolean(),
    cidVersion: fc.constantFrom(0, 1, 1),
    hash: fc.constantFrom('sha2-256', 'sha2-256', 'sha2-512', 'sha3-256', 'blake2b-256', 'blake3'),
    maxFileLinks: fc.integer({ min: 2, max: 5 }),
    maxDirectoryLinks: fc.nat(3),
    maxHamtFanout: fc.constantFrom(8, 256),
    hamtThreshold: fc.nat(200),
    hamtSizeEstimation: fc.constantFrom('links', 'block', 'disabled'),
    inline: fc.boolean(),
    inlineLimit: fc.nat(128),
    emptyDirs: fc.boolean(),
    preserveMode: fc.boolean(),
    preserveMtime: fc.boolean(),
    fileMode: fc.constantFrom(0, 0, 0o640),
    mtime: fc.constantFrom(0, 0, 1_600_000_000),
    mtimeNsecs: fc.constantFrom(0, 0, 0, 5)
  },
  { requiredKeys: [] }
)

needs('bash', 'rsync').describe('an incremental upload to embedded nodes', () => {
  const cluster = new TestCluster()
  const run = (script: string, env?: Record<string, string>): Promise<string> => shell(cluster.at(0), script, env)
  afterAll(() => cluster[Symbol.asyncDispose]())

  skipsStoredBlocks(async () => {
    for (let i = 0; i < 3; i++) await cluster.make(undefined, { ipfsPort: undefined })
    await cluster.joinAll(cluster.peers)
    return { peers: cluster.peers, rpcs: cluster.peers.map(({ ipfsRpc }) => ipfsRpc) }
  })

  it('has the outputs of a multipart upload, with any import options', async () => {
    const client = clientOf(cluster.at(0))
    let compared = 0
    const property = fc.property(entries, options, async (all, chosen) => {
      const params: AddParams = { ...defaultAddParams(), ...chosen, local: true }
      const source = new PlainDag({ sample: [], wrap: params.wrap, entries: async () => ReadableStream.from(all) })
      const upload = await IncrementalUpload.plan(client, source, params)
      const incremental =
        'run' in upload ? await Array.fromAsync(upload.run({ onProgress() {}, warn() {} })) : undefined
      // Both refuse the same combinations of options.
      const multipart = await Array.fromAsync(client.add(all, params)).catch(() => undefined)
      const printed = (outputs: typeof multipart): unknown =>
        outputs?.map((each) => [each.name, String(each.cid), each.size])
      expect(printed(incremental)).toEqual(printed(multipart))
      compared += Number('run' in upload)
    })
    await fc.assert(property, { numRuns: 150 })
    expect(compared).toBeGreaterThan(50)
  })

  it('resumes an upload and a download', async () => {
    const size = 100 * MIB
    using link = await Link.open(cluster.at(0).restPort)
    const ctlCommand = `ipfs-cluster-ctl --host ${link.host}`
    const repeated = async (direction: 'up' | 'down', command: string): Promise<number> => {
      link.after(direction, 0.7 * size, () => run('kill -9 $(cat pid)'))
      await expect(run(`echo $$ > pid; exec ${command}`)).rejects.toThrow('SIGKILL')
      link.cut()
      return (await link.count(() => run(command)))[direction] / size - 0.3
    }
    writeFileSync(join(cluster.at(0).directory, 'video'), randomBytes(size))
    // The buffers of the sockets take the same bytes as for a file of ten times the size.
    expect(await repeated('up', `${ctlCommand} add --rmin 1 --rmax 1 --alias video --wait video`)).toBeLessThan(0.25)
    expect(await repeated('down', `${ctlCommand} get -o copy @video`)).toBeLessThan(0.25)
    expect(await run('cmp video copy; ls | grep -c part || true')).toBe('0')
  })

  it.each(['', '--encrypt'])('restores what rsync compares after add --archive %s', async (flag) => {
    const script = `
      [ -e key.txt ] || { $CTL key add > /dev/null; ${TREE}; }
      $CTL get --archive -o restored${flag} $($CTL add --archive -Q ${flag} link/)
      rsync -nic -rlpt --omit-link-times --delete home/ restored${flag}/
      $CTL get --archive -o one${flag} $($CTL add --archive -Q ${flag} home)/large
      rsync -nic -pt home/large one${flag}`
    expect(await run(script)).toBe('')
  })

  it.each(['--archive', '--encrypt'])(
    'skips special files in silence, and unreadable ones aloud, with %s',
    async (flag) => {
      const env = { D: flag.slice(2) }
      const add = `$CTL add -r -Q --wait ${flag} --alias $D $D`
      mkdirSync(join(cluster.at(0).directory, env.D))
      expect(await run(`head -c 2M /dev/urandom > $D/file; mkfifo $D/pipe; ${add} 2>&1 > /dev/null`, env)).toBe('')
      await expect(run(`${TOO_DEEP}; ${add}`, env)).rejects.toThrow(/exited with 5:[^]*too long/)
      expect(await run('$CTL --enc json alias show $D | grep -c \'"incomplete"\'', env)).toBe('1')
      await run(`echo new > $D/new; ${add.replace('-r', '-r --ignore deep')}`, env)
      expect(await run('$CTL ls @$D@1', env)).toMatch(/^MODE.*\n-rw-r--r-- +2.1 MB .* file$/)
      expect(await run('rm -r $D/deep; $CTL get -o - @$D/new', env)).toBe('new')
    }
  )
})
