import { cidToText, defaultPinOptions, pinChangesToJSON, PinOptions, stringify } from '@ipfs-cluster/api'
import type { JsonObject, PinChanges } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'

interface BatchTarget {
  readonly cid: CID
  /** Reports the result without changing the pinset. @default false */
  readonly dryRun?: boolean | undefined
}

/** Adds a pin. Absent options get their defaults. */
export interface BatchPin extends BatchTarget, Partial<PinOptions> {
  /** `add` overwrites an existing pin, and `create` returns it unchanged. @default 'add' */
  readonly op?: 'add' | 'create'
  readonly keep?: false
}

/** Adds or changes a pin. Absent options keep the values of an existing pin. */
export interface BatchKeep extends BatchTarget, PinChanges {
  readonly op?: 'add'
  readonly keep: true
}

/** Changes options of an existing pin. Absent options stay as they are. */
export interface BatchSet extends BatchTarget, PinChanges {
  readonly op: 'set'
  /**
   * Ignores each option that has its current value. Otherwise, stating a placement again makes it the choice of an
   * operator.
   *
   * @default false
   */
  readonly skipsEqual?: boolean
}

/** Removes a pin. */
export interface BatchRemoval extends BatchTarget {
  readonly op: 'rm'
  /** Also removes the pin for all users and aliases. @default false */
  readonly force?: boolean | undefined
}

export type BatchChange = BatchPin | BatchKeep | BatchSet | BatchRemoval

/** Maximum size of a chunk of joined lines, in bytes. */
const CHUNK = 64 * 1024

/** Encodes each change as a line of JSON. Joins lines if the changes come from memory; otherwise sends each at once. */
export async function* batchLines(
  changes: AsyncIterable<BatchChange> | Iterable<BatchChange>
): AsyncGenerator<Uint8Array, void, void> {
  const encoder = new TextEncoder()
  if (Symbol.asyncIterator in changes) {
    for await (const change of changes) yield encoder.encode(lineOf(change))
    return
  }
  let text = ''
  for (const change of changes) {
    text += lineOf(change)
    if (text.length < CHUNK) continue
    yield encoder.encode(text)
    text = ''
  }
  if (text !== '') yield encoder.encode(text)
}

function lineOf(change: BatchChange): string {
  return `${stringify({ cid: cidToText(change.cid), ...documentOf(change), ...(change.dryRun && { dry_run: true }) })}\n`
}

function documentOf(change: BatchChange): JsonObject {
  if (change.op === 'rm') return { op: 'rm', ...(change.force && { force: true }) }
  if (change.op === 'set') {
    const { op, cid: _, ...changes } = change
    return { op, ...pinChangesToJSON(changes), ...(change.skipsEqual && { skip_equal: true }) }
  }
  if (change.keep === true) {
    const { op: _op, cid: _cid, keep, ...changes } = change
    return { keep, ...pinChangesToJSON(changes) }
  }
  const { op, cid: _cid, keep: _keep, ...options } = change
  return { ...(op === 'create' && { op }), ...PinOptions.toJSON({ ...defaultPinOptions(), ...options }) }
}
