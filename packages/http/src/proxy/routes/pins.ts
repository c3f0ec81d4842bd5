import { ACTIONS, cidToText, ClusterError, defaultPinOptions, getStoredText } from '@ipfs-cluster/api'
import type { PinOptions } from '@ipfs-cluster/api'
import type { ResolveOptions } from '@ipfs-cluster/core'
import type { CID } from 'multiformats/cid'
import { failure, refused } from '../../reply/failure.ts'
import { document } from '../../reply/reply.ts'
import type { Reply } from '../../reply/reply.ts'
import type { Route } from '../../routing/route.ts'
import { proxyErrorBody } from '../failure.ts'
import { commandRoutes, readPath } from '../route.ts'
import type { CommandRequest, ProxyContext } from '../route.ts'
import { bodyArguments } from '../uploads.ts'
import { untilConfirmed } from '../wait-for-pins.ts'
import type { AwaitedPin } from '../wait-for-pins.ts'

/** Commands that change the pinset. */
export const pinRoutes: readonly Route<ProxyContext>[] = [
  ...commandRoutes({
    name: 'pinAdd',
    command: 'pin/add',
    access: ACTIONS.pin,
    summary: 'Pins in the cluster; responds when the pins are part of the pinset',
    handle: add
  }),
  ...commandRoutes({
    name: 'pinRm',
    command: 'pin/rm',
    access: ACTIONS.unpin,
    summary: 'Unpins in the cluster',
    handle: remove
  }),
  ...commandRoutes({
    name: 'pinUpdate',
    command: 'pin/update',
    access: ACTIONS.unpin,
    summary: 'Pins with the options of another pin, and removes the old pin once the new one has its replicas',
    handle: update
  })
]

async function add({ cluster, waitForPins }: ProxyContext, request: CommandRequest): Promise<Reply> {
  const { query, signal } = request
  const options: PinOptions = {
    ...defaultPinOptions(),
    name: getStoredText(query, 'name'),
    mode: query.get('type') === 'direct' || query.bool('recursive') === false ? 'direct' : 'recursive'
  }
  const { name, mode, expireAt } = options
  const cids = await changeEach(cluster, request, {}, async (cid, { dryRun }) => {
    if (dryRun) return
    // A parent peer pins again whenever `pin/ls` omits a pin. That must not reset the replication factors, so a
    // repeated pin changes only the expiry and the name.
    const isRepeated = waitForPins && (await cluster.state.get(cid, { signal }))?.mode === mode
    if (isRepeated) await cluster.changePin(cid, { expireAt, ...(name !== '' && { name }) }, { create: true, signal })
    else await cluster.pin(cid, options, { signal })
  })
  const result = pinsText(cids, request)
  if (!waitForPins) return document(result)
  const pins = cids.map((cid) => ({ cid, mode }))
  return whenConfirmed(cluster, pins, result, { signal, hasProgress: query.bool('progress') === true })
}

/** Responds with `result` when the pins reach their minimum number of replicas. */
function whenConfirmed(
  cluster: ProxyContext['cluster'],
  pins: readonly AwaitedPin[],
  result: string,
  { signal, hasProgress = false }: { signal: AbortSignal; hasProgress?: boolean }
): Reply {
  async function* lines(): AsyncGenerator<string, void, undefined> {
    for await (const progress of untilConfirmed(cluster, pins, signal))
      if (hasProgress) yield `${JSON.stringify(progress)}\n`
    yield `${result}\n`
  }
  // A Go peer reports `pinned` for any response that ends normally, so an error in a trailer is not enough.
  return { kind: 'lines', status: 200, eager: true, resetOnError: true, lines: lines() }
}

async function remove({ cluster }: ProxyContext, request: CommandRequest): Promise<Reply> {
  const { query, signal } = request
  const cids = await changeEach(cluster, request, { allowDenied: true }, async (cid, { dryRun }) => {
    if (query.bool('recursive') === false && (await cluster.pinGet(cid, { signal })).mode !== 'direct') {
      throw new ClusterError('ERR_BAD_REQUEST', `${cidToText(cid)} is pinned recursively`)
    }
    await cluster.unpin(cid, { signal, dryRun })
  })
  return document(pinsText(cids, request))
}

/**
 * Applies a change to each argument. Several arguments are all resolved and tried in a dry run first, so that a refused
 * one changes nothing. As in Kubo, any later failure ends the command, and earlier changes remain.
 */
async function changeEach(
  cluster: ProxyContext['cluster'],
  request: CommandRequest,
  options: ResolveOptions,
  change: (cid: CID, options: { dryRun: boolean }) => Promise<unknown>
): Promise<CID[]> {
  const { args, signal } = request
  const given = [...args, ...(await bodyArguments(request))]
  // The Go release reports a missing argument as an empty one.
  const paths = (given.length === 0 ? [''] : given).map((arg) => readPath(arg, 'Error parsing IPFS Path'))
  async function atArgument<T>(index: number, action: () => Promise<T>): Promise<T> {
    signal.throwIfAborted()
    try {
      return await action()
    } catch (cause) {
      if (paths.length === 1 || !(cause instanceof ClusterError)) throw cause
      const place = `stopped at argument ${index + 1} of ${paths.length} (${paths[index]})`
      throw new ClusterError(cause.code, `${place}: ${cause.message}`, { cause })
    }
  }
  const cids: CID[] = []
  for (const [index, path] of paths.entries()) {
    const cid = await atArgument(index, () => cluster.resolve(path, { ...options, signal }))
    if (paths.length > 1) await atArgument(index, () => change(cid, { dryRun: true }))
    cids.push(cid)
  }
  for (const [index, cid] of cids.entries()) await atArgument(index, () => change(cid, { dryRun: false }))
  return cids
}

async function update({ cluster, waitForPins }: ProxyContext, request: CommandRequest): Promise<Reply> {
  const { args, query, signal } = request
  const [fromPath, toPath] = args
  const keepOld = query.bool('unpin') === false
  if (args.length > 2)
    return failure(proxyErrorBody, refused('ERR_BAD_REQUEST', `expected 2 argument(s), got ${args.length}`))
  if (fromPath === undefined) return missing('from-path')
  if (toPath === undefined) return missing('to-path')
  const paths = [
    readPath(fromPath, 'error parsing "from-path" argument'),
    readPath(toPath, 'error parsing "to-path" argument')
  ] as const
  const from = await cluster.resolve(paths[0], { signal, allowDenied: true })
  const to = await cluster.resolve(paths[1], { signal })
  // If the CIDs are equal, nothing changes, but the pin has to exist.
  const pin = from.equals(to)
    ? await cluster.pinGet(from, { signal })
    : await cluster.pin(
        to,
        { ...defaultPinOptions(), pinUpdate: from },
        { signal, supersedes: keepOld ? undefined : from }
      )
  const result = pinsText([from, to], request)
  return waitForPins ? whenConfirmed(cluster, [pin], result, { signal }) : document(result)
}

function missing(argument: string): Reply {
  return failure(proxyErrorBody, refused('ERR_BAD_REQUEST', `argument "${argument}" is required`))
}

function pinsText(cids: readonly CID[], { encodeCid }: CommandRequest): string {
  return JSON.stringify({ Pins: cids.map((cid) => encodeCid(cid)) })
}
