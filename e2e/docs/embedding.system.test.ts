import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { needs } from '../../scripts/jest/needs.ts'
import { root, toolPath } from '../../scripts/lib/project.ts'
import { NAMES } from '../../scripts/lib/release/names.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { installPacked } from '../harness/installed.ts'
import type { Outcome } from '../harness/process.ts'
import { Program, runProgram } from '../harness/process.ts'

const TSCONFIG = {
  compilerOptions: {
    target: 'es2025',
    module: 'nodenext',
    strict: true,
    skipLibCheck: true,
    noEmit: true,
    types: ['node']
  }
}

const GREETING = /^(Qm\w{44}|baf\w+) greeting\b/m

/** The examples of docs/how-to/embedding.md in a project that has nothing of this repository but its packed packages. */
needs('tar').describe('a program of a user', () => {
  const project = temporaryDirectory()
  let member: Program | undefined

  beforeAll(async () => {
    await installPacked(project.path)
    const page = readFileSync(join(root, 'docs/how-to/embedding.md'), 'utf8')
    for (const [, name = '', code = ''] of page.matchAll(/```ts\n\/\/ (\S+)\n([\s\S]*?)```/g)) write(name, code)
    writeFileSync(join(project.path, 'tsconfig.json'), JSON.stringify(TSCONFIG))
  }, 300_000)
  afterAll(async () => {
    await member?.stop('SIGKILL')
    project[Symbol.dispose]()
  })

  it('compiles with strict types', async () => {
    const outcome = await node(toolPath('typescript/bin/tsc'), '-p', project.path)
    expect(outcome).toEqual({ code: 0, stdout: '', stderr: '' })
  })

  it('runs a peer, pins and lists', async () => {
    expect(await node('single.ts')).toEqual({ code: 0, stdout: expect.stringMatching(GREETING), stderr: '' })
  })

  it('runs a peer of a cluster, asks it for its pins, and restores a snapshot', async () => {
    const env = { CLUSTER_MDNSINTERVAL: '0s', CLUSTER_LISTENMULTIADDRESS: '/ip4/127.0.0.1/tcp/0' }
    member = new Program(process.execPath, ['member.ts'], { cwd: project.path, env })
    await member.waitFor(/serves \/ip4\/\S+\n/)
    const [address = ''] = /\/ip4\/\S+/.exec(member.stdout) ?? []
    const client = readFileSync(join(project.path, 'client.ts'), 'utf8')
    writeFileSync(join(project.path, 'client.ts'), client.replace(/\/ip4\/[^']+/, address))
    expect(await node('client.ts')).toEqual({ code: 0, stdout: expect.stringMatching(GREETING), stderr: '' })
    const snapshot = readFileSync(join(project.path, 'snapshot.ts'), 'utf8')
    writeFileSync(join(project.path, 'snapshot.ts'), snapshot.replace(/\/ip4\/[^']+/, address))
    expect(await node('snapshot.ts')).toEqual({ code: 0, stdout: 'Chapter 1\n', stderr: '' })
    expect(await member.stop('SIGTERM')).toBe(0)
  })

  it('gets the license texts with each library', () => {
    const scope = join(project.path, 'node_modules', NAMES.scope)
    for (const name of readdirSync(scope)) {
      expect(readdirSync(join(scope, name))).toEqual(expect.arrayContaining(['LICENSE-APACHE', 'LICENSE-MIT']))
    }
  })

  it('gets an install command if it imports the libp2p client without libp2p', async () => {
    const outcome = await node('--eval', `import('${NAMES.scope}/client/libp2p')`)
    expect(outcome.stderr).toMatch(/^ClusterError: .* Run: npm install libp2p /m)
  })

  /** The ports of the page may be in use here, and nobody is to be called. */
  function write(name: string, code: string): void {
    const local = code
      .replaceAll(/\/ip4\/[\d.]+\/tcp\/\d+/g, '/ip4/127.0.0.1/tcp/0')
      .replace("'online',", "'loopback',")
    writeFileSync(join(project.path, name), local)
  }

  async function node(...args: string[]): Promise<Outcome> {
    return await runProgram(process.execPath, args, { cwd: project.path })
  }
})
