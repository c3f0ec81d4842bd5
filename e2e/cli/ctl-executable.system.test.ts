import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { needs } from '../../scripts/jest/needs.ts'
import { compileCtl } from '../../scripts/lib/build.ts'
import { root } from '../../scripts/lib/project.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryFolder } from '../harness/folder.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'

/** The executable that the build has made, and that all other tests run. */
const BUILT = join(root, 'packages/ctl/dist/bin/ipfs-cluster-ctl')

/** Part of an executable that is loaded as a whole, as Bun describes it. */
interface Chunk {
  readonly bytes: number
  /** Module of which this is the beginning, if it is imported on demand. */
  readonly entryPoint?: string
  readonly imports: readonly { readonly path: string; readonly kind: string }[]
  readonly inputs: Readonly<Record<string, { readonly bytesInOutput: number }>>
}

function readChunks(executable: string): Record<string, Chunk> {
  return (JSON.parse(readFileSync(`${executable}.meta.json`, 'utf8')) as { outputs: Record<string, Chunk> }).outputs
}

/** Chunks that are loaded with some modules of `packages`. */
function chunksOf(executable: string, modules: readonly string[]): Chunk[] {
  const outputs = readChunks(executable)
  const entries = modules.map((module) => {
    const entry = Object.values(outputs).find(({ entryPoint }) => entryPoint === `packages/${module}`)
    if (entry === undefined) throw new Error(`${module} is not imported on demand`)
    return entry
  })
  const found = new Set(entries)
  // The loop also visits chunks that are added meanwhile.
  for (const { imports } of found) {
    for (const { path, kind } of imports) {
      const chunk = kind === 'import-statement' ? outputs[path] : undefined
      if (chunk !== undefined) found.add(chunk)
    }
  }
  return [...found]
}

const PIN_ANSWERS = 'client/src/answers/pins.ts'

/** Short commands with what they import on demand, and the most KiB of code that they may load. */
const COMMANDS: readonly (readonly [command: string, limit: number, modules: readonly string[]])[] = [
  ['--version', 24, []],
  ['id', 96, ['ctl/src/session.ts', 'ctl/src/commands/id.ts', 'client/src/answers/peers.ts']],
  ['pin add', 128, ['ctl/src/session.ts', 'ctl/src/commands/pin/add.ts', PIN_ANSWERS]],
  ['pin ls', 128, ['ctl/src/session.ts', 'ctl/src/commands/pin/ls.ts', PIN_ANSWERS]],
  ['pin rm', 128, ['ctl/src/session.ts', 'ctl/src/commands/pin/rm.ts', PIN_ANSWERS]],
  ['status', 128, ['ctl/src/session.ts', 'ctl/src/commands/status.ts', PIN_ANSWERS]]
]

needs('bun').describe('ipfs-cluster-ctl as machine code', () => {
  it('is the result of the build, which has not fallen back to the chunks of bytecode', () => {
    expect(Object.keys(readChunks(BUILT))).toHaveLength(1)
  })

  it('does not contain the path of the checkout', () => {
    expect(readFileSync(BUILT).includes(join(root, 'packages'))).toBe(false)
  })
})

needs('bun').describe('ipfs-cluster-ctl as bytecode, which releases for other platforms have', () => {
  const folder = temporaryFolder()
  const bytecode = join(folder.path, 'ipfs-cluster-ctl')

  beforeAll(() => compileCtl({ outfile: bytecode, form: 'bytecode', metafile: `${bytecode}.meta.json` }))
  afterAll(() => folder[Symbol.dispose]())

  it('does not contain the path of the checkout', () => {
    expect(readFileSync(bytecode).includes(join(root, 'node_modules'))).toBe(false)
  })

  it('prints the same as machine code', async () => {
    await using cluster = new TestCluster()
    const peer = await cluster.add(OUR_BINS, { ipfsPort: undefined })
    const host = ['--host', `/ip4/127.0.0.1/tcp/${peer.restPort}`]
    const added = await runProgram(bytecode, [...host, 'add', '--quieter', '--wait', import.meta.filename])
    expect(added).toMatchObject({ code: 0, stdout: expect.stringMatching(/^Qm\w+\n$/) })
    const commands = [
      ['version'],
      ['pin', 'ls'],
      ['--enc', 'json', 'pin', 'ls'],
      ['state', 'export'],
      ['status', 'no CID'],
      ['help', 'pin']
    ]
    for (const command of commands) {
      const args = [...host, ...command]
      expect(await runProgram(bytecode, args)).toEqual(await runProgram(BUILT, args))
    }
  })

  describe.each(COMMANDS)('%s', (_, limit, modules) => {
    const load = (): Chunk[] => chunksOf(bytecode, ['ctl/src/main.ts', ...modules])

    it('loads little code', () => {
      expect(load().reduce((sum, { bytes }) => sum + bytes, 0)).toBeLessThan(limit * 1024)
    })

    it('loads no modules of Node, which take milliseconds, and of npm only multiformats', () => {
      const inputs = load().flatMap((chunk) => Object.entries(chunk.inputs))
      const loaded = inputs.filter(([, { bytesInOutput }]) => bytesInOutput > 0).map(([path]) => path)
      const isForeign = (path: string): boolean => /^node_modules\/(?!multiformats\/)/.test(path)
      const usesNode = (path: string): boolean =>
        /^import (?!type ).* from 'node:/m.test(readFileSync(join(root, path), 'utf8'))
      expect(loaded.filter((path) => isForeign(path) || usesNode(path))).toEqual([])
    })
  })
})
