import { runHere } from '@ipfs-cluster/testing/service/run-here'
import { describe, expect, it } from '@jest/globals'
import { VERSION } from '@ipfs-cluster/api'
import { differences } from '../../lib/cli-kit/test-suites/replay/differences.ts'
import { readTranscripts } from '../../lib/cli-kit/test-suites/replay/transcript.ts'

const transcripts = readTranscripts(import.meta.dirname, 'service-help')

describe('Go compatibility of help, versions and usage errors', () => {
  it.each(transcripts.map((transcript) => [transcript.name, transcript] as const))('%s', async (_name, transcript) => {
    const run = await runHere(transcript.argv.slice(1), { HOME: '/nonexistent' })
    // The Go release exits with status 0 after a usage error.
    const status = transcript.stdout.startsWith('Incorrect') ? 1 : transcript.exit_code
    expect(differences({ ...transcript, exit_code: status }, run, {})).toEqual([])
    if (transcript.stdout.startsWith('Incorrect'))
      expect(run.stdout.split('\n')[0]).toBe(transcript.stdout.split('\n')[0])
    for (const flag of transcript.stdout.match(/^ {3}--[a-z-]+/gm) ?? []) {
      if (!transcript.stdout.startsWith('Incorrect')) expect(run.stdout).toContain(flag.trim())
    }
    expect(Math.max(...run.stdout.split('\n').map((line) => line.length))).toBeLessThanOrEqual(80)
  })

  it('prints its version and that of the Go release', async () => {
    expect((await runHere(['version'], {})).stdout).toBe(`${VERSION}\n`)
    expect((await runHere(['--version'], {})).stdout).toBe(`ipfs-cluster-service version ${VERSION}\n`)
    expect(VERSION).toMatch(/^1\.1\.6\+ts\.\d+\.\d+\.\d+$/)
  })
})
