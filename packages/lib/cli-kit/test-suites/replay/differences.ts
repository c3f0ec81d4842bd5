import { abstractFrom } from './transcript.ts'
import type { Placeholders, StdoutMatch, Transcript } from './transcript.ts'

/** Result of a run of our program. */
export interface Outcome {
  readonly status: number
  readonly stdout: string
  readonly stderr: string
}

/**
 * Compares an outcome with a transcript. Returns the differences.
 *
 * Compares the exit status, standard output in the mode of the transcript, and the beginning of the error message on
 * standard error: the rest of the message may be better than that of the Go release.
 */
export function differences(transcript: Transcript, outcome: Outcome, placeholders: Placeholders): string[] {
  const found: string[] = []
  if (outcome.status !== transcript.exit_code) {
    found.push(`exit status ${outcome.status}, not ${transcript.exit_code}\n${outcome.stdout}${outcome.stderr}`)
  }
  const expected = settle(transcript.stdout, transcript.volatile)
  const actual = settle(abstractFrom(outcome.stdout, placeholders), transcript.volatile)
  if (!sameOutput(expected, actual, transcript)) found.push(`stdout\n${actual}\ninstead of\n${expected}`)
  const prefix = messagePrefix(transcript)
  if (prefix !== undefined && !hasLineWith(abstractFrom(outcome.stderr, placeholders), prefix)) {
    found.push(`no line on stderr begins with ${JSON.stringify(prefix)}\n${outcome.stderr}`)
  }
  return found
}

function settle(text: string, patterns: readonly string[]): string {
  return patterns.reduce((all, pattern) => all.replace(new RegExp(pattern, 'g'), '<volatile>'), text)
}

function sameOutput(expected: string, actual: string, { match, exit_code: status }: Transcript): boolean {
  if (match.stdout === 'reference' || expected === actual) return true
  if (isIndentedJson(expected) && !isIndentedJson(actual)) return false
  if (status === 2 && isErrorReport(expected)) return sameError(expected, actual)
  if (match.stdout === 'pattern') return sameShape(expected, actual)
  return mayBeInAnyOrder(match.stdout, expected) && sortedLines(expected) === sortedLines(actual)
}

/** Output that is sorted by peer ID has another order in each run. */
function mayBeInAnyOrder(mode: StdoutMatch, expected: string): boolean {
  return mode !== 'exact' || /\$PEER\d| {4}> (peer|<volatile>)/.test(expected)
}

function sortedLines(text: string): string {
  return text
    .split('\n')
    .map((line) => line.replace(/,$/, ''))
    .sort()
    .join('\n')
}

/** Messages of the cluster itself. Messages from libraries may differ. */
const OWN_ERRORS = /unauthorized: |pin is not part of the pinset|larger than max|must be -1|is not|not enough peers/

function isErrorReport(text: string): boolean {
  return /^(An error occurred:|\{\n {4}"code")/m.test(text)
}

function sameError(expected: string, actual: string): boolean {
  if (OWN_ERRORS.test(expected)) return false
  const code = /(?:Code|"code"): (\d+)/
  return code.exec(expected)?.[1] === code.exec(actual)?.[1] && isErrorReport(actual)
}

/** True if each line equals an expected one, apart from words that contain digits. */
function sameShape(expected: string, actual: string): boolean {
  const shape = (line: string): string =>
    line
      .replace(/[\w./:$-]*\d[\w./:$-]*/g, '#')
      .replace(/ +/g, ' ')
      .replace(/,$/, '')
  const shapes = new Set(expected.trimEnd().split('\n').map(shape))
  return actual
    .trimEnd()
    .split('\n')
    .every((line) => shapes.has(shape(line)))
}

/** True for a sequence of JSON documents with four spaces per level. */
function isIndentedJson(text: string): boolean {
  const line = /^(?: {4})*(?:[}\]],?|[{[]|(?:"(?:[^"\\]|\\.)*": )?(?:[^ ].*))?$/
  return /^[{[]/.test(text) && text.split('\n').every((each) => line.test(each))
}

/** Beginning of the error message: `error STEP:`, or the whole line without such a prefix. */
function messagePrefix({ match, stderr }: Transcript): string | undefined {
  if (match.stderr === 'reference') return undefined
  // Log lines contain tabs, and their continuations begin with spaces.
  const line = stderr.split('\n').findLast((each) => each !== '' && !/\t|^ /.test(each))
  return line === undefined ? undefined : (/^error [^:]*:/.exec(line)?.[0] ?? line)
}

function hasLineWith(stderr: string, prefix: string): boolean {
  return stderr.split('\n').some((line) => line.startsWith(prefix))
}
