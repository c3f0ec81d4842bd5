/**
 * Uses real file systems as the source, the cache and the target of snapshots, with both builds of ipfs-cluster-ctl.
 * Prints a table of the results, beside those of restic.
 */
import { execFileSync } from 'node:child_process'
import { randomBytes, randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { root } from '../../scripts/lib/project.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Link } from '../harness/link.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'
import type { Outcome, RunOptions } from '../harness/process.ts'
import { exfat, ext4, oddFuse, readOnlyTmpfs, smallTmpfs, smb, userNamespace } from './file-systems.shared.ts'
import type { Mount } from './file-systems.shared.ts'

const BUILDS = {
  executable: join(root, 'packages/ctl/dist/bin/ipfs-cluster-ctl'),
  node: join(root, 'packages/ctl/bin/ipfs-cluster-ctl')
}

/** The content by path. It is large enough for an incremental upload, and its cache outgrows the small disk. */
const FILES = new Map([
  ['large', randomBytes(2 << 20)],
  ['empty', Buffer.of()],
  ...Array.from({ length: 300 }, (_, i) => [`album ${i % 3}/é-${i}.jpg`, randomBytes(2000)] as const)
])

/** The most bytes that the run of an unchanged tree may send: a fiftieth of the content. */
const MAX_UNCHANGED = 54_000

/** The most bytes that a small change may send: a shared piece, its page and the index. */
const MAX_CHANGED = 600_000

const CACHE_WARNING = expect.stringMatching(/^warning: cannot use the cache in .*\n$/)

interface FileSystem {
  readonly name: string
  readonly mount: Mount
  /** False if a run must warn of its cache. */
  readonly holdsCache: boolean
  /** What a restore cannot write. */
  readonly refuses?: 'content' | 'modes' | 'owners'
}

const FILE_SYSTEMS: FileSystem[] = [
  { name: 'ext4', mount: ext4, holdsCache: true },
  { name: 'small tmpfs', mount: smallTmpfs, holdsCache: false, refuses: 'content' },
  { name: 'read-only tmpfs', mount: readOnlyTmpfs, holdsCache: false, refuses: 'content' },
  { name: 'exFAT', mount: exfat, holdsCache: false, refuses: 'modes' },
  { name: 'user namespace', mount: userNamespace, holdsCache: true, refuses: 'owners' },
  { name: 'odd FUSE', mount: oddFuse, holdsCache: true, refuses: 'modes' },
  { name: 'SMB', mount: smb, holdsCache: false, refuses: 'modes' }
]

type Role = 'source' | 'cache' | 'target'

/** The directories of a job, and the command prefix of its programs. */
type Places = Record<Role | 'home', string> & Pick<RunOptions, 'prefix'>

interface Tool {
  /** Adds a snapshot. `sent` counts its bytes. */
  backUp(): Promise<Outcome & { sent: number }>
  restore(): Promise<Outcome>
  /** The directory in which a restore puts the files. */
  readonly output: string
}

/** A first run, an unchanged run and a restore. */
interface Result {
  readonly first: Outcome
  readonly unchanged: Outcome & { sent: number }
  readonly restored: Outcome
  /** The number of files with the right content, and with any other. */
  readonly files: { exact: number; wrong: number }
  /** A second restore, after a full or read-only target has become writable. */
  readonly repeated: { code: Outcome['code']; exact: number } | undefined
}

function writeTree(directory: string): void {
  for (const [path, content] of FILES) {
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    writeFileSync(join(directory, path), content)
  }
}

function countFiles(directory: string): Result['files'] {
  const present = [...FILES].filter(([path]) => existsSync(join(directory, path)))
  const exact = present.filter(([path, content]) => content.equals(readFileSync(join(directory, path)))).length
  return { exact, wrong: present.length - exact }
}

async function restic({ home, source, cache, target, prefix }: Places): Promise<Tool> {
  const repository = join(home, 'repository')
  const env = { HOME: home, XDG_CACHE_HOME: cache, RESTIC_REPOSITORY: repository, RESTIC_PASSWORD: 'secret' }
  const run = (...args: string[]): Promise<Outcome> =>
    runProgram(pathOf('restic'), ['--quiet', ...args], { env, prefix })
  const size = (): number => Number.parseInt(execFileSync('du', ['-sb', repository], { encoding: 'utf8' }))
  expect(await run('init', '--no-cache')).toMatchObject({ code: 0 })
  return {
    async backUp() {
      const before = size()
      const outcome = await run('backup', source)
      return { ...outcome, sent: size() - before }
    },
    restore: () => run('restore', 'latest', '--target', target),
    output: join(target, source)
  }
}

needs('loop-devices', 'bun', 'exfat', 'fusepy', 'restic', 'samba').describe('a snapshot', () => {
  const cluster = new TestCluster()
  const table: Record<string, Record<string, string>> = {}
  let link: Link

  async function ctl(program: string, flags: string[], { home, source, cache, target, prefix }: Places): Promise<Tool> {
    const alias = `a${randomUUID()}`
    const env = {
      HOME: home,
      TMPDIR: home,
      XDG_CACHE_HOME: cache,
      ...(program === BUILDS.node && { IPFS_CLUSTER_CTL_FORM: 'node' })
    }
    const run = (...args: string[]): Promise<Outcome> =>
      runProgram(program, ['--host', link.host, ...args], { env, prefix })
    expect(await run('key', 'add')).toMatchObject({ code: 0 })
    return {
      async backUp() {
        const before = link.bytes.up
        const outcome = await run('add', '--archive', ...flags, '--alias', alias, '--quieter', '--wait', source)
        return { ...outcome, sent: link.bytes.up - before }
      },
      restore: () => run('get', '--archive', ...flags, '--output', target, `@${alias}`),
      output: target
    }
  }

  /** Runs a tool with one of its directories on a file system, and adds the result to the table. */
  async function measure(
    { name, mount }: FileSystem,
    role: Role,
    column: string,
    open: (places: Places) => Promise<Tool>
  ): Promise<Result> {
    await using stack = new AsyncDisposableStack()
    const home = stack.use(temporaryDirectory()).path
    const mounted = await mount(join(home, 'mounted'), stack)
    const at = (each: Role): string => join(each === role ? mounted.path : home, each)
    const source = join(at('source'), 'tree')
    const target = join(at('target'), 'tree')
    writeTree(source)
    // The restore has to set an owner and a mode that no new file has.
    if (role === 'target') execFileSync('chown', ['-R', '4242:4242', source])
    if (role === 'target') execFileSync('chmod', ['-R', 'g+w', source])
    const tool = await open({ home, source, cache: at('cache'), target, prefix: mounted.prefix })
    mounted.restrict?.()
    const first = await tool.backUp()
    const unchanged = await tool.backUp()
    const restored = await tool.restore()
    const files = countFiles(tool.output)
    const row = (table[`${name} as ${role}`] ??= {})
    row[column] = `${first.code} ${unchanged.code} ${restored.code}, ${files.exact}, ${unchanged.sent}`
    if (role !== 'target' || mounted.release === undefined)
      return { first, unchanged, restored, files, repeated: undefined }
    mounted.release()
    const { code } = await tool.restore()
    return { first, unchanged, restored, files, repeated: { code, exact: countFiles(tool.output).exact } }
  }

  beforeAll(async () => {
    const peer = await cluster.add(OUR_BINS, { ipfsPort: undefined })
    link = await Link.open(peer.restPort)
  })

  afterAll(async () => {
    const columns = [...new Set(Object.values(table).flatMap((row) => Object.keys(row)))]
    const rows = Object.entries(table).map(([name, row]) => [name, ...columns.map((column) => row[column] ?? '')])
    const lines = [['', ...columns], ...rows].map((cells) => cells.map((cell) => cell.padEnd(26)).join(''))
    const legend = `Exit statuses of the first run, the unchanged run and the restore; exact files of ${FILES.size}; bytes of the unchanged run (restic: stored, ctl: sent)`
    console.log([legend, ...lines].join('\n'))
    link[Symbol.dispose]()
    await cluster[Symbol.asyncDispose]()
  })

  const cells = FILE_SYSTEMS.flatMap((fileSystem) =>
    (['source', 'cache', 'target'] as const).map((role) => ({ name: fileSystem.name, fileSystem, role }))
  )
  const variants = Object.entries(BUILDS).flatMap(([build, program]) => [
    { column: `${build}, encrypted`, program, flags: ['--encrypt'] },
    { column: `${build}, plain`, program, flags: [] }
  ])

  describe.each(FILE_SYSTEMS.filter(({ refuses }) => refuses === 'content'))(
    'with its home on a $name',
    ({ mount }) => {
      it.each(variants)(
        'uploads only the changes after a good night: $column',
        async ({ program, flags }) => {
          await using stack = new AsyncDisposableStack()
          const { path } = stack.use(temporaryDirectory())
          const { path: home, restrict } = await mount(join(path, 'home'), stack)
          const places = { home, cache: join(home, '.cache'), source: join(path, 'tree'), target: join(path, 'target') }
          writeTree(places.source)
          const tool = await ctl(program, flags, places)
          expect(await tool.backUp()).toMatchObject({ code: 0, stderr: '' })
          restrict?.(0)
          for (const night of ['second', 'third']) {
            writeFileSync(join(places.source, 'note'), night)
            const { code, stderr, sent } = await tool.backUp()
            expect({ code, stderr }).toEqual({ code: 0, stderr: expect.stringContaining('cannot use the cache') })
            expect(sent).toBeLessThan(MAX_CHANGED)
          }
          expect(await tool.restore()).toMatchObject({ code: 0 })
          expect(countFiles(places.target).exact).toBe(FILES.size)
          expect(readFileSync(join(places.target, 'note'), 'utf8')).toBe('third')
        },
        120_000
      )
    }
  )

  describe.each(cells)('with $name as $role', ({ fileSystem, role }) => {
    it.each(variants)(
      'is stored and restored: $column',
      async ({ column, program, flags }) => {
        const result = await measure(fileSystem, role, column, (places) => ctl(program, flags, places))
        const { first, unchanged, restored, files, repeated } = result
        const stderr = role === 'cache' && !fileSystem.holdsCache ? CACHE_WARNING : ''
        expect(first).toMatchObject({ code: 0, stderr })
        expect(unchanged).toMatchObject({ code: 0, stderr, stdout: first.stdout })
        expect(unchanged.sent).toBeLessThan(MAX_UNCHANGED)

        const refuses = role === 'target' ? fileSystem.refuses : undefined
        expect(restored.stderr).not.toMatch(/^\s+at /m)
        expect(files.wrong).toBe(0)
        if (refuses === 'content') {
          expect(restored.code).not.toBe(0)
          expect(restored.stderr).toMatch(/no space left|read-only file system/i)
          expect(repeated).toEqual({ code: 0, exact: FILES.size })
          return
        }
        // A plain version stores no owners, so only its modes can fail.
        const losesAttributes = refuses === 'modes' || (refuses === 'owners' && flags.includes('--encrypt'))
        // The count of such files is reported once, and no line names each.
        expect(restored.stderr).toEqual(losesAttributes ? expect.stringMatching(/^(?:.*\n){1,5}$/) : stderr)
        expect({ ...restored, exact: files.exact }).toMatchObject({ code: losesAttributes ? 5 : 0, exact: FILES.size })
      },
      120_000
    )

    it('is compared with restic', async () => {
      const { files } = await measure(fileSystem, role, 'restic', restic)
      if (fileSystem.mount === ext4) expect(files.exact).toBe(FILES.size)
    }, 120_000)
  })
})
