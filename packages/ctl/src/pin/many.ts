import { parseCid } from '@ipfs-cluster/api'
import type { BatchResult } from '@ipfs-cluster/api'
import { LiveLine } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import type { BatchChange, ClusterClient } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import { EXIT } from '../exit-status.ts'
import { isExtended } from '../extended.ts'
import { batchPrinter } from '../output/operator.ts'
import type { Output } from '../output/output.ts'
import { messageOf } from '../parse.ts'
import type { Line } from './lines.ts'
import { existingPin, OverwrittenReport } from './overwritten.ts'

/** Parallel requests to peers of the Go release, which have no batches. */
const CONCURRENCY = 16

/** Changes to many pins. */
export interface ManyChanges {
  /** Lines with a CID each. */
  readonly lines: AsyncIterable<Line> | Iterable<Line>
  /** Returns the change for a CID. */
  readonly changeOf: (cid: CID) => BatchChange
  /** Exit status if a line is not a CID. */
  readonly badLineStatus: number
}

/**
 * Applies a change for each line, and prints the pins in the same order. Prints an error for each change that fails,
 * and continues.
 *
 * @returns exit status
 */
export async function changeMany(
  client: ClusterClient,
  output: Output,
  { stdout, stderr }: Pick<Io, 'stdout' | 'stderr'>,
  { lines, changeOf, badLineStatus }: ManyChanges
): Promise<number> {
  let status = 0
  let done = 0
  /** Lines without a result yet: about a thousand, which the peer handles in parallel. */
  const sent: Line[] = []
  const total = Array.isArray(lines) ? ` of ${lines.length}` : ''
  const overwritten = new OverwrittenReport(stderr)
  // On a terminal, the list of pins shows the progress.
  const progress = stdout.isTTY === true ? undefined : new LiveLine(stderr)
  const fail = ({ number, text }: Line, message: string, as: number): void => {
    progress?.clear()
    stderr.write(`error : ${number === undefined ? '' : `line ${number}: `}${text}: ${message}\n`)
    status = Math.max(status, as)
  }
  const changes = readChanges(lines, changeOf, (line, error) => {
    if (error === undefined) sent.push(line)
    else fail(line, error, badLineStatus)
  })
  const results = (await isExtended(client)) ? client.pinBatch(changes) : changeEach(client, changes)
  for await (const result of results) {
    const line = sent.shift() ?? { text: `item ${result.line}` }
    if (result.error !== undefined) fail(line, result.error.message, EXIT.refused)
    else done++
    progress?.clear()
    overwritten.add(result.replaced, result.pin)
    output.print(batchPrinter, { ...result, line: line.number ?? result.line })
    progress?.show(() => `${done}${total} done`)
  }
  progress?.clear()
  overwritten.finish()
  return status
}

async function* readChanges(
  lines: ManyChanges['lines'],
  changeOf: ManyChanges['changeOf'],
  onLine: (line: Line, error?: string) => void
): AsyncGenerator<BatchChange, void, void> {
  for await (const line of lines) {
    let cid
    try {
      cid = parseCid(line.text.replace(/^\/ipfs\//, ''))
    } catch (error) {
      onLine(line, messageOf(error))
      continue
    }
    onLine(line)
    yield changeOf(cid)
  }
}

/** Sends a request for each change, for peers of the Go release. */
async function* changeEach(
  client: ClusterClient,
  changes: AsyncIterable<BatchChange>
): AsyncGenerator<BatchResult, void, void> {
  const running: Promise<BatchResult>[] = []
  let count = 0
  for await (const change of changes) {
    running.push(changeOne(client, change, ++count))
    if (running.length === CONCURRENCY) yield* first(running)
  }
  while (running.length > 0) yield* first(running)
}

async function* first(running: Promise<BatchResult>[]): AsyncGenerator<BatchResult, void, void> {
  const result = running.shift()
  if (result !== undefined) yield await result
}

async function changeOne(client: ClusterClient, change: BatchChange, line: number): Promise<BatchResult> {
  try {
    if (change.op === 'rm') return { line, pin: await client.unpin(change.cid) }
    if (change.op === 'set' || change.keep === true) throw new TypeError('the Go release cannot change pins')
    const { cid, op: _op, keep: _keep, ...options } = change
    const replaced = await existingPin(client, cid)
    return { line, pin: await client.pin(cid, options), replaced }
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    return { line, error: { code: error.status, message: error.message } }
  }
}
