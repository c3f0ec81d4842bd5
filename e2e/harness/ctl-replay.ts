import { expect, it } from '@jest/globals'
import { join } from 'node:path'
import { differences } from '../../packages/lib/cli-kit/test-suites/replay/differences.ts'
import { fillIn, readTranscripts } from '../../packages/lib/cli-kit/test-suites/replay/transcript.ts'
import type { Placeholders, Transcript } from '../../packages/lib/cli-kit/test-suites/replay/transcript.ts'
import { OUR_BINS } from './peer.ts'
import { runProgram } from './process.ts'

const MAX_REPETITIONS = 10

/** Options for replaying transcripts of `ipfs-cluster-ctl`. The keys of all tables are names of transcripts. */
export interface ReplayOptions {
  /** Replaces parts of a transcript where this program differs on purpose (docs/differences.md). */
  readonly changed?: Readonly<Record<string, (recorded: Transcript) => Partial<Transcript>>>
  /** Regular expressions for output that may differ, in addition to those of the transcript. */
  readonly volatile?: Readonly<Record<string, readonly string[]>>
  /** Parts that are removed from both outputs before they are compared. */
  readonly ignored?: Readonly<Record<string, RegExp>>
  /** Output that is right but shows a transient state. The command is repeated then, up to ten times. */
  readonly transient?: Readonly<Record<string, RegExp>>
  /** Arguments of an `ipfs-cluster-ctl` that is run after the transcript. */
  readonly afterwards?: Readonly<Record<string, readonly string[]>>
  /** Placeholders in the transcripts. A function, since their values are known only when the peers run. */
  placeholders(): Placeholders
}

/** Reads a file with transcripts of `ipfs-cluster-ctl`. */
export function ctlTranscripts(name: string): Transcript[] {
  return readTranscripts(join(import.meta.dirname, '../../packages/ctl/test'), name)
}

/** Go prints an empty item before the error of `status CID`. This program prints only the error. */
export function withoutEmptyStatus({ stdout }: Transcript): Partial<Transcript> {
  return { stdout: stdout.replace(/^b:\n/, '') }
}

/** Declares a test for each transcript, which runs the built program with the same arguments. */
export function replayEach(transcripts: readonly Transcript[], options: ReplayOptions): void {
  for (const recorded of transcripts) {
    const transcript = { ...recorded, ...options.changed?.[recorded.name]?.(recorded) }
    it(transcript.name, async () => expect(await replay(transcript, options)).toEqual([]))
  }
}

async function replay(transcript: Transcript, options: ReplayOptions): Promise<string[]> {
  const { name } = transcript
  const placeholders = options.placeholders()
  const runInFixture = async (words: readonly string[]): ReturnType<typeof runProgram> => {
    const argv = words.map((word) => fillIn(word, placeholders))
    const env = Object.entries(transcript.env).map(([key, value]) => [key, fillIn(value, placeholders)])
    return runProgram(join(OUR_BINS, 'ipfs-cluster-ctl'), argv, {
      env: { HOME: fillIn('$TMP', placeholders), ...Object.fromEntries(env) },
      cwd: fillIn(transcript.cwd ?? '$FIX', placeholders),
      stdin: transcript.stdin
    })
  }
  let outcome = await runInFixture(transcript.argv.slice(1))
  const isTransient = (): boolean => outcome.code === 0 && options.transient?.[name]?.test(outcome.stdout) === true
  for (let left = MAX_REPETITIONS; left > 0 && isTransient(); left--) {
    outcome = await runInFixture(transcript.argv.slice(1))
  }
  const { code, stdout, stderr } = outcome
  const afterwards = options.afterwards?.[name]
  if (afterwards !== undefined) expect(await runInFixture(afterwards)).toMatchObject({ code: 0 })
  const without = (text: string): string => text.replace(options.ignored?.[name] ?? '', '')
  const volatile = [...transcript.volatile, ...(options.volatile?.[name] ?? [])]
  const expected = { ...transcript, stdout: without(transcript.stdout), volatile }
  return differences(expected, { status: Number(code), stdout: without(stdout), stderr }, placeholders)
}
