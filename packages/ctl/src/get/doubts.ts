/** Presents the verdicts of `acceptVersion`. */
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Doubt } from '@ipfs-cluster/snapshots/trust'

interface Presentation {
  /** Continues a sentence whose subject is the version. */
  readonly problem: string
  /** The situation in which the user expects such a version. */
  readonly expected: string
}

const DOUBTS: Readonly<Record<Doubt, Presentation>> = {
  plaintext: {
    problem: 'is plaintext, which anyone can have written',
    expected: 'you have added it without encryption'
  },
  'age-file': { problem: 'is a single age file, which anyone can have written', expected: 'you have added that file' },
  'no-index': {
    problem: 'has no index that you can read, so its writer is unknown',
    expected: 'you need its files anyway'
  },
  'other-alias': {
    problem: 'was written for another alias, or for none',
    expected: 'you have set the alias to that content'
  },
  'other-key': {
    problem: 'was written by another key, or forged',
    expected: 'it comes from another writer, or you use a recovery key'
  },
  'other-history': {
    problem: 'belongs to another history than this machine has seen',
    expected: 'you have started the alias again'
  },
  older: {
    problem: 'is older than one that this machine has seen. The newer one is pending, or the alias was rolled back',
    expected: 'you have rolled it back'
  }
}

export function describeDoubt(doubt: Doubt): string {
  return DOUBTS[doubt].problem
}

/** The error for a version that is not accepted. @param subject - such as `the current version` */
export function refusedVersion(subject: string, alias: string, doubt: Doubt): ExitError {
  const { problem, expected } = DOUBTS[doubt]
  return new ExitError(`error : ${subject} of ${alias} ${problem}`, 1, {
    hints: [
      `Find an earlier version with "ipfs-cluster-ctl alias show ${alias}", and read it as @${alias}@VERSION.`,
      `If ${expected}, add --allow-unauthenticated. The peer can forge such a version.`
    ]
  })
}
