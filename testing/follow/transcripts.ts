import { fileURLToPath } from 'node:url'
import { readTranscripts } from '../../packages/lib/cli-kit/test-suites/replay/transcript.ts'
import type { Transcript } from '../../packages/lib/cli-kit/test-suites/replay/transcript.ts'

/** Placeholder for stack traces of the Go release, which we do not print. */
const STACK_TRACE = '$GO_STACK_TRACE\n'

/** Transcripts of `ipfs-cluster-follow` of the Go release v1.1.6. */
export function followTranscripts(name: string): Transcript[] {
  return readTranscripts(fileURLToPath(new URL('../../packages/follow/test', import.meta.url)), name)
    .filter(({ argv }) => argv[0] !== 'ipfs-cluster-service')
    .map((transcript) => ({
      ...transcript,
      stderr: transcript.stderr.replace(STACK_TRACE, ''),
      // Help texts differ.
      match: transcript.stdout.startsWith('NAME:') ? { ...transcript.match, stdout: 'reference' } : transcript.match
    }))
}
