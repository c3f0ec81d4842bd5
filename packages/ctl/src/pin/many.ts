import { BatchResult, cidToText, escapeControls, POLICY_KEY, UNDEFINED_CID, withHint } from '@ipfs-cluster/api'
import type { PinOptions } from '@ipfs-cluster/api'
import { ExitError, LiveLine } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import type { BatchChange, ClusterClient } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import { pMapIterable } from 'p-map'
import { requireExtended } from '../connection/extended.ts'
import { EXIT } from '../exit-status.ts'
import { messageAt } from '../list/row.ts'
import type { ListedPin, Row } from '../list/row.ts'
import { batchPrinter } from '../output/operator.ts'
import type { Output } from '../output/output.ts'
import { pinLabel } from '../output/pin.ts'
import { countOf } from '../output/text/humanize.ts'
import { namesFor } from '../peer-names.ts'
import type { FactorHint } from '../factor-hint.ts'
import { differencesBetween, previewText } from './differences.ts'
import { pinAt } from './overwritten.ts'

/** Parallel requests to peers of the Go release, which do not support batches. */
const CONCURRENCY = 16

/** A change to one pin. If `path` is set, the peer resolves it, and `cid` is unused. */
type Change = BatchChange & { readonly path?: string }

/** Changes to many pins. */
export interface ManyChanges {
  readonly rows: AsyncIterable<Row> | Iterable<Row>
  /** Returns the change for a row. */
  readonly changeOf: (cid: CID, row: ListedPin) => BatchChange
  /** Called before a result is printed. */
  readonly onResult?: (result: BatchResult, row: ListedPin) => void
  /** Prints what the changes of pins would do, instead of making them. Not for removals. @default false */
  readonly isPreview?: boolean
  /** @default no hints */
  readonly factorHint?: FactorHint
  /** Exit status if a row is invalid. */
  readonly badRowStatus: number
  /** Returns the line below a table, given the number of successful changes. */
  readonly summary?: (count: number) => string
}

/**
 * Applies a change for each row, and prints the pins in the same order. Prints an error for each change that fails,
 * and continues.
 *
 * @returns exit status
 */
export async function changeMany(
  client: ClusterClient,
  output: Output,
  { stdout, stderr }: Pick<Io, 'stdout' | 'stderr'>,
  { rows, changeOf, onResult, isPreview = false, factorHint, badRowStatus, summary }: ManyChanges
): Promise<number> {
  if (isPreview) await requireExtended(client, 'change pins with --dry-run')
  let status = 0
  let done = 0
  let changed = 0
  let failed = 0
  /** Rows without a result yet: about a thousand, which the peer handles in parallel. */
  const sent: (Row & ListedPin)[] = []
  const total = Array.isArray(rows) ? ` of ${rows.length}` : ''
  // On a terminal, the list of pins shows the progress, so only redirected output gets a progress line.
  const progress = stdout.isTTY === true ? undefined : new LiveLine(stderr)
  const fail = ({ place }: Row, message: string, as: number): void => {
    progress?.clear()
    stderr.write(`error : ${escapeControls(messageAt(place, message))}\n`)
    status = Math.max(status, as)
    failed++
  }
  const policyRefusal = policyCheck(client)
  async function* changes(): AsyncGenerator<Change, void, void> {
    for await (const row of rows) {
      if ('error' in row) {
        fail(row, row.error, badRowStatus)
        continue
      }
      const { target } = row
      const isPath = typeof target === 'string'
      const change = { ...changeOf(isPath ? UNDEFINED_CID : target, row), ...(isPath && { path: target }) }
      const refusal = isPreview || !row.options.metadata?.[POLICY_KEY] ? undefined : await policyRefusal(change)
      if (refusal !== undefined) {
        fail(row, `${pinLabel({ cid: target, name: row.options.name ?? '' })}: ${refusal}`, EXIT.refused)
        continue
      }
      sent.push(row)
      yield { ...change, ...(isPreview && { dryRun: true }) }
    }
  }
  const printer = isPreview
    ? { json: BatchResult.toJSON, text: previewText }
    : batchPrinter(await namesFor(client, output))
  const results = (await client.isExtended()) ? changeInBatches(client, changes()) : changeEach(client, changes())
  for await (const result of results) {
    const row = sent.shift()
    if (row === undefined) throw new ExitError('error : the peer has returned more results than there are changes')
    const { pin, replaced, error, errorCode: code } = result
    if (error === undefined) done++
    else {
      const label = pinLabel({ cid: row.target, name: result.name ?? row.options.name ?? '' })
      fail(row, `${label}: ${withHint(error.message, factorHint?.({ code, message: error.message }))}`, EXIT.refused)
    }
    if (isPreview && pin && (replaced === undefined || differencesBetween(replaced, pin).length > 0)) changed++
    progress?.clear()
    if (!isPreview) onResult?.(result, row)
    output.print(printer, { ...result, line: row.place?.number ?? result.line })
    progress?.show(() => `${done}${total} done`)
  }
  progress?.clear()
  output.end()
  const failures = failed === 0 ? '' : ` See the ${countOf(failed, 'error')} above.`
  if (isPreview) stderr.write(`Would add or change ${changed} of ${countOf(done + failed)}.${failures}\n`)
  else if (output.isTable && summary !== undefined) stderr.write(`${summary(done)}\n`)
  return status
}

/**
 * Returns a function that finds why the policy in a row cannot apply. A cluster without policies stores that key as
 * plain metadata, as the Go release does, and the pin would get the default replicas. Only its dry run refuses the row.
 */
function policyCheck(client: ClusterClient): (change: Change) => Promise<string | undefined> {
  let lacksPolicies: Promise<boolean> | undefined
  return async (change) => {
    // Go peers and the role "user" cannot list the policies.
    lacksPolicies ??= client.policies.list().then(
      ({ length }) => length === 0,
      () => false
    )
    if (change.op === 'rm' || !(await lacksPolicies)) return undefined
    const preview = { ...change, dryRun: true }
    const [result] =
      change.path === undefined
        ? await Array.fromAsync(client.pinBatch([preview]))
        : [await changeOne(client, preview, 0)]
    return result?.error?.message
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
    if (change.dryRun === true) {
      const { cid = UNDEFINED_CID } = await client.contentStat(target.slice(1))
      const [result] = await Array.fromAsync(client.pinBatch([{ ...change, cid }]))
      return { ...result, line }
    }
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
