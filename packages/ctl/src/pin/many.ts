import {
  cidToText,
  escapeControls,
  parseCidOrRootPath,
  parseTypedPath,
  UNDEFINED_CID,
  withHint
} from '@ipfs-cluster/api'
import type { BatchResult, PinOptions } from '@ipfs-cluster/api'
import { ExitError, LiveLine } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import type { BatchChange, ClusterClient } from '@ipfs-cluster/client'
import { messageOf } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pMapIterable } from 'p-map'
import { EXIT } from '../exit-status.ts'
import { batchPrinter } from '../output/operator.ts'
import type { Output } from '../output/output.ts'
import { namesFor } from '../peer-names.ts'
import type { FactorHint } from '../factor-hint.ts'
import type { Line } from './lines.ts'
import { pinAt } from './overwritten.ts'

/** Parallel requests to peers of the Go release, which do not support batches. */
const CONCURRENCY = 16

/** A change to one pin. If `path` is set, the peer resolves it, and `cid` is unused. */
type Change = BatchChange & { readonly path?: string }

/** Changes to many pins. */
export interface ManyChanges {
  /** Lines with a CID or path each. */
  readonly lines: AsyncIterable<Line> | Iterable<Line>
  /** Returns the change for a CID. */
  readonly changeOf: (cid: CID) => BatchChange
  /** Called before a result is printed. */
  readonly onResult?: (result: BatchResult) => void
  /** @default no hints */
  readonly factorHint?: FactorHint
  /** Exit status if a line is not a CID. */
  readonly badLineStatus: number
  /** Returns the line below a table, given the number of successful changes. */
  readonly summary?: (count: number) => string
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
  { lines, changeOf, onResult, factorHint, badLineStatus, summary }: ManyChanges
): Promise<number> {
  let status = 0
  let done = 0
  /** Lines without a result yet: about a thousand, which the peer handles in parallel. */
  const sent: Line[] = []
  const total = Array.isArray(lines) ? ` of ${lines.length}` : ''
  // On a terminal, the list of pins shows the progress, so only redirected output gets a progress line.
  const progress = stdout.isTTY === true ? undefined : new LiveLine(stderr)
  const fail = ({ number, text }: Line, message: string, as: number): void => {
    progress?.clear()
    stderr.write(
      `error : ${number === undefined ? '' : `line ${number}: `}${escapeControls(text)}: ${escapeControls(message)}\n`
    )
    status = Math.max(status, as)
  }
  const changes = readChanges(lines, changeOf, (line, error) => {
    if (error === undefined) sent.push(line)
    else fail(line, error, badLineStatus)
  })
  const printer = batchPrinter(await namesFor(client, output))
  const results = (await client.isExtended()) ? changeInBatches(client, changes) : changeEach(client, changes)
  for await (const result of results) {
    const line = sent.shift() ?? { text: `item ${result.line}` }
    const message = result.error?.message
    if (message === undefined) done++
    else fail(line, withHint(message, factorHint?.({ code: result.errorCode, message })), EXIT.refused)
    progress?.clear()
    onResult?.(result)
    output.print(printer, { ...result, line: line.number ?? result.line })
    progress?.show(() => `${done}${total} done`)
  }
  progress?.clear()
  if (output.isTable && summary !== undefined) {
    output.end()
    stderr.write(`${summary(done)}\n`)
  }
  return status
}

async function* readChanges(
  lines: ManyChanges['lines'],
  changeOf: ManyChanges['changeOf'],
  onLine: (line: Line, error?: string) => void
): AsyncGenerator<Change, void, void> {
  for await (const line of lines) {
    let change
    try {
      change = readChange(line.text, changeOf)
    } catch (error) {
      onLine(line, messageOf(error))
      continue
    }
    onLine(line)
    yield change
  }
}

function readChange(text: string, changeOf: ManyChanges['changeOf']): Change {
  try {
    return changeOf(parseCidOrRootPath(text))
  } catch (error) {
    const change = changeOf(UNDEFINED_CID)
    if (change.op === 'set' || !/[/:]/.test(text)) throw error
    return { ...change, path: parseTypedPath(text).text }
  }
}

/** Sends changes in batches. A batch takes only CIDs, so each path ends the batch and gets its own request. */
async function* changeInBatches(
  client: ClusterClient,
  changes: AsyncGenerator<Change, void, void>
): AsyncGenerator<BatchResult, void, void> {
  let next = await changes.next()
  let count = 0
  const isBatchable = (): boolean => next.done !== true && next.value.path === undefined
  async function* untilPath(): AsyncGenerator<BatchChange, void, void> {
    while (next.done !== true && isBatchable()) {
      yield next.value
      next = await changes.next()
    }
  }
  while (next.done !== true) {
    if (isBatchable()) {
      for await (const result of client.pinBatch(untilPath())) yield { ...result, line: ++count }
      if (isBatchable()) throw new ExitError('error : the peer ended the batch early. Run the command again.')
    } else {
      yield await changeOne(client, next.value, ++count)
      next = await changes.next()
    }
  }
}

/** Sends a request for each change, for peers of the Go release. */
function changeEach(client: ClusterClient, changes: AsyncIterable<Change>): AsyncIterable<BatchResult> {
  return pMapIterable(changes, (change, index) => changeOne(client, change, index + 1), { concurrency: CONCURRENCY })
}

async function changeOne(client: ClusterClient, { path, ...change }: Change, line: number): Promise<BatchResult> {
  const target = path ?? `/ipfs/${cidToText(change.cid)}`
  try {
    if (change.op === 'rm')
      return { line, pin: await client.unpinPath(target, { force: change.force, dryRun: change.dryRun }) }
    if (change.op === 'set') throw new TypeError('only a batch can change pins')
    const { cid: _cid, op: _op, ...rest } = change
    // Only `pin set` removes metadata, with null values, so the options of this change contain none.
    const options = rest as Partial<PinOptions>
    const replaced = await pinAt(client, target, options)
    return { line, pin: await client.pinPath(target, options), replaced }
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    return { line, error: { code: error.status, message: error.message }, errorCode: error.code }
  }
}
