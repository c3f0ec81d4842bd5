/** Runs the jobs of the README and of the snapshot guide as cron does, which mails whatever a job prints. */
import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { readExamples } from '../docs/examples.ts'
import { TestCluster } from '../harness/cluster.ts'
import type { Peer } from '../harness/peer.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Outcome } from '../harness/process.ts'
import { runProgram } from '../harness/process.ts'
import { until } from '../harness/until.ts'

const ADMINISTRATOR = { CLUSTER_CREDENTIALS: 'admin:secret' }

/** The command of the job in the guide, with a directory that the test can write. */
function guideJob(): string {
  const { code = '' } = readExamples('docs/how-to/snapshots.md').find(({ section }) => section.includes('cron')) ?? {}
  return code.slice(code.indexOf('ipfs-cluster-ctl add'), code.lastIndexOf('EOF')).replace('/root/', '')
}

needs('linux', 'bash').describe('the mail of cron', () => {
  const cluster = new TestCluster()
  let peer: Peer

  function run(script: string, env: Record<string, string> = ADMINISTRATOR): Promise<Outcome> {
    const { directory } = peer
    return runProgram('bash', ['-ec', script], {
      cwd: directory,
      env: { HOME: directory, PATH: `${directory}/bin:/usr/bin:/bin`, ...env }
    })
  }

  /** @returns the output of a command that has to succeed */
  async function prepare(script: string, env?: Record<string, string>): Promise<string> {
    const outcome = await run(script, env)
    if (outcome.code !== 0) throw new Error(`${script} exited with ${outcome.code}: ${outcome.stderr}`)
    return outcome.stdout.trim()
  }

  /** Adds a user with a key, whose job has had one good night. */
  async function newUser(name: string, tokenFlags = ''): Promise<Record<string, string>> {
    await prepare(`ipfs-cluster-ctl user add --max-bytes 1MB ${name}`)
    const env = {
      CLUSTER_TOKEN: await prepare(`ipfs-cluster-ctl token add --user ${name} ${tokenFlags}`),
      XDG_CONFIG_HOME: join(peer.directory, name)
    }
    await prepare('ipfs-cluster-ctl key add', env)
    writeDocument(name)
    expect(await run(guideJob(), env)).toEqual({ code: 0, stdout: '', stderr: '' })
    return env
  }

  function writeDocument(content: string | Uint8Array): void {
    writeFileSync(join(peer.directory, 'documents/thesis.txt'), content)
  }

  async function expectMail(env: Record<string, string>, reason: RegExp): Promise<void> {
    const { code, stderr } = await run(guideJob(), env)
    expect(stderr).toMatch(reason)
    expect(code).not.toBe(0)
  }

  beforeAll(async () => {
    const env = { CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: ADMINISTRATOR.CLUSTER_CREDENTIALS }
    peer = await cluster.add(OUR_BINS, { ipfsPort: undefined, env })
    for (const name of ['bin', 'documents', 'photos']) mkdirSync(join(peer.directory, name))
    const wrapper = `#!/bin/sh\nexec ${peer.bins}/ipfs-cluster-ctl --force-http --host /ip4/127.0.0.1/tcp/${peer.restPort} "$@"\n`
    writeFileSync(join(peer.directory, 'bin/ipfs-cluster-ctl'), wrapper, { mode: 0o755 })
  })
  afterAll(() => cluster[Symbol.asyncDispose]())

  it('is empty after a good night, with or without changes', async () => {
    const env = await newUser('ann')
    expect(await run(guideJob(), env)).toEqual({ code: 0, stdout: '', stderr: '' })
    writeDocument('a second chapter')
    expect(await run(guideJob(), env)).toEqual({ code: 0, stdout: '', stderr: '' })
  })

  it('is empty for the commands of the README, whose script also takes the flag of a hint', async () => {
    writeFileSync(join(peer.directory, 'photos/one.jpg'), 'a photo')
    // The user must act on the message of this command, and back up the key.
    await prepare('ipfs-cluster-ctl key add')
    const scripts = readExamples('README.md')
      .filter(({ code }) => code.includes('ipfs-cluster-ctl') && !code.includes('key add'))
      .map(({ code }) => code.replace('env -i', 'env -i CLUSTER_CREDENTIALS=$CLUSTER_CREDENTIALS'))
    expect(scripts).toHaveLength(2)
    for (const script of scripts) expect(await run(script)).toMatchObject({ code: 0, stderr: '' })

    await prepare('echo retouched > photos/one.jpg; ./snapshot-photos; ipfs-cluster-ctl alias rollback photos')
    const refused = await run('./snapshot-photos')
    expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('once with "--force"') })
    expect(await run('./snapshot-photos --force')).toMatchObject({ code: 0 })
    expect(await run('./snapshot-photos')).toEqual({ code: 0, stdout: '', stderr: '' })
  })

  it('names a full quota', async () => {
    const env = await newUser('bob')
    writeDocument(randomBytes(2_000_000))
    await expectMail(env, /^error : .*quota/m)
  })

  it('names an expired token', async () => {
    const env = await newUser('cem')
    const expiring = { ...env, CLUSTER_TOKEN: await prepare('ipfs-cluster-ctl token add --user cem --expire-in 1s') }
    await until(async () => (await run('ipfs-cluster-ctl whoami', expiring)).code !== 0)
    await expectMail(expiring, /^(error |hint): .*expired/m)
  })

  it('names a conflict', async () => {
    const env = await newUser('dana')
    await prepare('mkdir laptop; ipfs-cluster-ctl alias put documents/note.txt documents/thesis.txt', {
      ...env,
      HOME: join(peer.directory, 'laptop')
    })
    await expectMail(env, /^error : .*edited a path/m)
  })

  it('names a peer that is down', async () => {
    const env = await newUser('eve')
    await peer.stop()
    await expectMail(env, /^error : nothing is listening/m)
  })
})
