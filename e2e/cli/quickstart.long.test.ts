import { afterEach, beforeAll, describe, expect, it } from '@jest/globals'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { begin, directory, endRuns, LIMIT, root, start } from './quickstart.shared.ts'

describe('npm start --once', () => {
  afterEach(endRuns)

  it('adds the docs, replicates them to three peers, reads them back and exits', async () => {
    const outcome = await start('--once')
    expect(outcome).toMatchObject({ code: 0, stderr: '' })
    expect(outcome.stdout).toMatch(/^Creating peer1, peer2 and peer3 in /)
    expect(outcome.stdout).toMatch(/Adding docs \(\d+ files, .*\) on peer1 with 2 to 3 replicas/)
    expect(outcome.stdout).toMatch(/Pinned on peer1, peer2 and peer3\n {2}peer1 {2}pinned {2}added here\n/)
    for (const name of ['peer2', 'peer3']) expect(outcome.stdout).toMatch(fetchedBy(name))
    expect(outcome.stdout).toMatch(/Read back through the gateway of peer3: \d+ files, .*, identical to the original/)
    expect(outcome.stdout).toMatch(/Stopped\.\n$/)
  })

  it('reuses its state when the number of peers changes', async () => {
    const more = await start('--once', '--peers', '4')
    expect(more).toMatchObject({ code: 0, stderr: '' })
    expect(more.stdout).toMatch(/^Starting peer1, peer2 and peer3 from an earlier run in .*\nCreating peer4 in /m)
    // The new peer may hold one of the replicas.
    expect(more.stdout).toContain('already stored by an earlier run')
    const [, name = ''] = /(peer\d) +not allocated/.exec(more.stdout) ?? []
    expect(more.stdout).toContain(`Read back through the gateway of ${name}:`)

    const fewer = await start('--once', '--peers', '2', 'LICENSE')
    expect(fewer).toMatchObject({ code: 0, stderr: '' })
    expect(fewer.stdout).toMatch(
      /^Starting peer1 and peer2 .*\nNot started: peer3, peer4 .*--peers 4 starts all peers\)$/m
    )
    expect(fewer.stdout).toContain('with 2 replicas')
  })
})

describe('npm start, interrupted', () => {
  const large = join(directory.path, 'large')

  beforeAll(() => {
    writeFileSync(large, Buffer.alloc(150_000_000, 'not quite random '))
  })
  afterEach(endRuns)

  it.each([
    ['while the peers start', '3', /(Starting|Creating) peer/, 'SIGINT'],
    ['while it adds', '2', /[1-9]\d? %/, 'SIGINT'],
    ['while it copies', '2', /CID/, 'SIGINT'],
    ['while it reads back', '1', /Pinned on/, 'SIGTERM']
  ] as const)('%s: exits with status 0 and leaves no processes running', async (_what, peers, moment, signal) => {
    const run = begin('--peers', peers, large)
    await run.waitFor(moment, LIMIT)
    expect(await run.stop(signal)).toBe(0)
    expect(run.stderr).toBe('')
    expect(run.stdout).not.toContain('Read back')
  })

  it('stops the peers when killed and can restart immediately', async () => {
    const run = begin(large)
    await run.waitFor(/[1-9]\d? %/, LIMIT)
    await run.stop('SIGKILL')
    expect(await start('--once', join(root, 'LICENSE'))).toMatchObject({ code: 0, stderr: '' })
  })
})

function fetchedBy(name: string): RegExp {
  return new RegExp(`^ {2}${name} {2}pinned {2}fetched [1-9]\\S* [kM]B over libp2p$`, 'm')
}
