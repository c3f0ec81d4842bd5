import {
  BatchResult,
  ClusterError,
  isDefined,
  LIMITS,
  parseJSON,
  Pin,
  pinChangesFromJSON,
  withoutEqual
} from '@ipfs-cluster/api'
import type { JsonObject, JsonValue, PinChanges } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { pMapIterable } from 'p-map'
import { describeFor, statusOf } from '../reply/failure.ts'
import type { HttpRequest } from '../routing/request.ts'
import { parseArgument } from '../routing/parse-argument.ts'
import { refuseEmptyMembers } from '../routing/empty-members.ts'
import { pinChanges } from './openapi/schemas.ts'
import { cidParameter } from './parameters.ts'
import { previewChange, previewPin } from './batch-preview.ts'
import type { PreviewCluster } from './batch-preview.ts'
import { textLines } from './text-lines.ts'
import type { TextLine } from './text-lines.ts'
import { DRY_RUN } from '../routing/strict-query.ts'

/** Number of concurrent changes, which matches the number that the consensus commits together. */
const CONCURRENCY = 1024

/**
 * Number of concurrent changes for the role `user`, whose changes are written one at a time. That many lines fit in the
 * base memory cost of the request.
 */
const USER_CONCURRENCY = 16

type BatchCluster = Pick<Cluster, 'pin' | 'changePin' | 'unpin'> & PreviewCluster

/**
 * Applies a change for each line and returns the results in the same order. A malformed line gets an error as its
 * result. Reads the body no faster than the changes are applied and the client reads the results.
 */
export function changeBatch(
  cluster: BatchCluster,
  body: AsyncIterable<Uint8Array>,
  request: HttpRequest
): AsyncIterable<string> {
  return pMapIterable(textLines(body, LIMITS.batchLine), (line) => changeLine(cluster, line, request), {
    concurrency: request.role === 'user' ? USER_CONCURRENCY : CONCURRENCY
  })
}

async function changeLine(cluster: BatchCluster, line: TextLine, request: HttpRequest): Promise<string> {
  const { signal } = request
  try {
    return BatchResult.toLine({ line: line.number, ...(await change(cluster, line, { signal })) })
  } catch (err) {
    signal.throwIfAborted()
    const { code, message } = describeFor(request, err)
    return BatchResult.toLine({
      line: line.number,
      error: { code: statusOf(err, { isExtension: true }), message },
      errorCode: code,
      name: await nameOf(cluster, line)
    })
  }
}

async function change(
  cluster: BatchCluster,
  { text }: TextLine,
  options: AbortOptions
): Promise<Pick<BatchResult, 'pin' | 'replaced'>> {
  if (text === undefined) throw new ClusterError('ERR_BAD_REQUEST', `the line is longer than ${LIMITS.batchLine} bytes`)
  const document = readObject(text)
  const { op = 'add', keep = false, cid, dry_run: dryRun = false, ...changes } = document
  if (typeof dryRun !== 'boolean' || Object.keys(changes).some((key) => DRY_RUN.test(key)))
    throw new ClusterError('ERR_BAD_REQUEST', 'for a dry run, set dry_run to true')
  switch (op) {
    case 'add': {
      if (keep === true) {
        const target = readCid(cid)
        const given = readChanges(changes)
        if (dryRun) return previewChange(cluster, target, given, { ...options, create: true })
        const replaced = given.expireAt && (await cluster.state.get(target, options))
        return { pin: await cluster.changePin(target, given, { ...options, create: true }), replaced }
      }
      const pin = readPin(document)
      if (dryRun) return previewPin(cluster, pin, options)
      const replaced = await cluster.state.get(pin.cid, options)
      return { pin: await cluster.pin(pin.cid, pin, options), replaced }
    }
    case 'create': {
      const pin = readPin(document)
      const existing = await cluster.state.get(pin.cid, options)
      if (existing !== undefined) return { pin: existing }
      return dryRun ? previewPin(cluster, pin, options) : { pin: await cluster.pin(pin.cid, pin, options) }
    }
    case 'set':
      return setPin(cluster, readCid(cid), changes, { ...options, dryRun })
    case 'rm':
      return { pin: await cluster.unpin(readCid(cid), { ...options, dryRun, force: readForce(changes) }) }
    default:
      throw new ClusterError('ERR_BAD_REQUEST', 'op must be "add", "create", "set" or "rm"')
  }
}

async function setPin(
  cluster: BatchCluster,
  cid: CID,
  { skip_equal: skipsEqual = false, ...document }: JsonObject,
  { dryRun, ...options }: AbortOptions & { dryRun: boolean }
): Promise<Pick<BatchResult, 'pin' | 'replaced'>> {
  if (typeof skipsEqual !== 'boolean') throw new ClusterError('ERR_BAD_REQUEST', 'skip_equal must be true or false')
  const existing = skipsEqual ? await cluster.state.get(cid, options) : undefined
  const changes = existing ? withoutEqual(existing, readChanges(document)) : readChanges(document)
  if (dryRun) return previewChange(cluster, cid, changes, options)
  if (existing !== undefined && Object.keys(changes).length === 0) return { pin: existing }
  return { pin: await cluster.changePin(cid, changes, options) }
}

/** The name of the pin that a failed line refers to. It only improves the report, so any failure is ignored. */
async function nameOf({ state }: BatchCluster, { text = '' }: TextLine): Promise<string | undefined> {
  try {
    return (await state.get(readCid(readObject(text)['cid'])))?.name || undefined
  } catch {
    return undefined
  }
}

/** @throws ClusterError `ERR_BAD_REQUEST` if the text is not a JSON object */
export function readObject(text: string): JsonObject {
  const value = parseArgument('error decoding the pin', () => parseJSON(text))
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as JsonObject
  throw new ClusterError('ERR_BAD_REQUEST', 'error decoding the pin: not a JSON object')
}

export function readChanges(document: JsonObject): PinChanges {
  const changes = parseArgument('error decoding the changes', () => pinChangesFromJSON(document))
  refuseEmptyMembers(document, pinChanges)
  return changes
}

/** Refuses unknown members, because a misspelled `dry_run` would remove the pin. */
function readForce({ force = false, ...rest }: JsonObject): boolean {
  if (typeof force === 'boolean' && Object.keys(rest).length === 0) return force
  throw new ClusterError('ERR_BAD_REQUEST', 'the op "rm" accepts only a cid, and the booleans force and dry_run')
}

function readCid(cid: JsonValue | undefined): CID {
  if (typeof cid !== 'string') throw new ClusterError('ERR_BAD_REQUEST', 'the line has no cid')
  return cidParameter.read(cid)
}

/** Reads a pin in the form that the whole API uses. Members that are not pin options are ignored. */
function readPin(document: JsonObject): Pin {
  const pin = parseArgument('error decoding the pin', () => Pin.fromJSON(document))
  if (!isDefined(pin.cid)) throw new ClusterError('ERR_BAD_REQUEST', 'the pin has no cid')
  // The pins of sharded content are valid only together, and are created by adding the content.
  if (pin.type !== 'pin' && pin.type !== 'bad-type') {
    throw new ClusterError('ERR_BAD_REQUEST', 'only regular pins can be created, not the pins of sharded content')
  }
  return pin
}
