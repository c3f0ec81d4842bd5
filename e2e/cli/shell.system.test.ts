import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { needs } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import type { MockIpfs } from '../harness/mock-ipfs.ts'
import { startMockIpfs } from '../harness/mock-ipfs.ts'
import { OUR_BINS, Peer } from '../harness/peer.ts'
import type { Outcome } from '../harness/process.ts'
import { runProgram } from '../harness/process.ts'

const PINS = 20_000

/** Exit status of a program that wrote to a broken pipe. */
const SIGPIPE_STATUS = 141

needs('bash').describe('ipfs-cluster-ctl in shell scripts', () => {
  const directory = temporaryDirectory()
  let ipfs: MockIpfs
  let peer: Peer

  beforeAll(async () => {
    ipfs = await startMockIpfs()
    peer = await Peer.init({ directory: directory.path, ipfsPort: ipfs.port })
    await importPins()
    await peer.start()
  })
  afterAll(async () => {
    await peer.stop()
    await ipfs.stop()
    directory[Symbol.dispose]()
  })

  it.each([
    ['pin ls', /^baf\S+ \| .*\n$/],
    ['status', /^baf\S+:\n$/],
    ['--enc json pin ls', /^\{\n$/]
  ])('%s exits silently on a broken pipe', async (words, firstLine) => {
    const outcome = await bash(`ctl ${words} | head -1; exit \${PIPESTATUS[0]}`)
    expect(outcome).toMatchObject({ stderr: '', code: SIGPIPE_STATUS })
    expect(outcome.stdout).toMatch(firstLine)
  })

  it('lists every pin as text and as valid JSON', async () => {
    expect((await bash('ctl pin ls | wc -l')).stdout.trim()).toBe(String(PINS))
    const { stdout, code } = await bash('ctl --enc json id')
    expect(code).toBe(0)
    expect(JSON.parse(stdout)).toMatchObject({ id: peer.id, peername: 'peer0' })
  })

  it('does not consume the standard input of a loop', async () => {
    const loop = `printf 'one\\ntwo\\nthree\\n' | while read line; do echo $line; ctl id >/dev/null; done`
    expect(await bash(loop)).toMatchObject({ stdout: 'one\ntwo\nthree\n', stderr: '', code: 0 })
  })

  it('runs with its output closed', async () => {
    expect(await bash('ctl id >&-')).toMatchObject({ stdout: '', stderr: '', code: 0 })
  })

  needs('linux').it('fails when its output cannot be written', async () => {
    expect((await bash('ctl id >/dev/full')).code).toBe(1)
  })

  it('runs without a home directory or a writable working directory', async () => {
    const readOnly = join(directory.path, 'read-only')
    mkdirSync(readOnly, { mode: 0o500 })
    const outcome = await runProgram(join(OUR_BINS, 'ipfs-cluster-ctl'), [...host(), 'id'], { cwd: readOnly, env: {} })
    expect(outcome).toMatchObject({ stderr: '', code: 0 })
    expect(outcome.stdout).toContain('peer0')
  })

  it('generates valid shell completions', async () => {
    const { stdout } = await bash('ctl completion bash')
    expect(stdout).toContain('complete -o default -F _ipfs_cluster_ctl ipfs-cluster-ctl')
    expect(await runProgram('bash', ['-n'], { stdin: stdout })).toMatchObject({ code: 0, stderr: '' })
  })

  async function bash(script: string): Promise<Outcome> {
    const ctlFunction = `ctl() { "${join(OUR_BINS, 'ipfs-cluster-ctl')}" ${host().join(' ')} "$@"; }`
    return await runProgram('bash', ['-c', `${ctlFunction}\n${script}`], { env: { HOME: directory.path } })
  }

  function host(): string[] {
    return ['--host', `/ip4/127.0.0.1/tcp/${peer.restPort}`]
  }

  /** Many times as fast as pinning them one by one. */
  async function importPins(): Promise<void> {
    const cids = Array.from({ length: PINS }, (_, i) => rawCid(`pin ${i}`).toString())
    ipfs.hold(cids)
    const everywhere = { type: 'pin', max_depth: -1, replication_factor_min: -1, replication_factor_max: -1 }
    const lines = cids.map((cid) => JSON.stringify({ cid, ...everywhere }))
    expect(await peer.service(['state', 'import', '-f'], lines.join('\n'))).toMatchObject({ code: 0 })
  }
})
