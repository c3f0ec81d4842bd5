import { cidToText, defaultPinOptions, getStoredText } from '@ipfs-cluster/api'
import type { PinOptions } from '@ipfs-cluster/api'
import type { Reply } from '../../common/reply.ts'
import { failure } from '../../common/failure.ts'
import type { QueryGroup, Route } from '../../common/route.ts'
import { proxyErrorBody } from '../failure.ts'
import { commandRoutes, FAILED, pinsReply, proxyRoute, readPath } from '../route.ts'
import type { ProxyContext } from '../route.ts'

const BAD_PATH = 'Error parsing IPFS Path'

const pinOptions: QueryGroup<PinOptions> = {
  parameters: [
    { name: 'name', type: 'string', doc: 'Name of the pin' },
    { name: 'recursive', type: 'boolean', default: true, doc: '`false` pins the root block alone' },
    { name: 'type', type: 'string', choices: ['recursive', 'direct'], doc: '`direct` is the same as `recursive=false`' }
  ],
  read: (query) => ({
    ...defaultPinOptions(),
    name: getStoredText(query, 'name'),
    mode: query.get('type') === 'direct' || query.get('recursive') === 'false' ? 'direct' : 'recursive'
  })
}

const noOptions: QueryGroup<undefined> = { parameters: [], read: () => undefined }

const keepOldParameter: QueryGroup<boolean> = {
  parameters: [
    { name: 'unpin', type: 'boolean', default: true, doc: 'Remove the old pin; only the text `false` keeps it' }
  ],
  read: (query) => query.get('unpin') === 'false'
}

/** Commands that change the pinset. */
export const pinRoutes: readonly Route<ProxyContext>[] = [
  ...commandRoutes({
    name: 'pinAdd',
    path: '/api/v0/pin/add',
    summary: 'Pins in the cluster; responds when the pin is part of the pinset',
    type: 'Pins',
    options: pinOptions,
    handle: async ({ cluster }, { arg, options }, signal) => {
      const pin = await cluster.pinPath(readPath(arg, BAD_PATH), options, { signal })
      return pinsReply(cidToText(pin.cid))
    }
  }),
  ...commandRoutes({
    name: 'pinRm',
    path: '/api/v0/pin/rm',
    summary: 'Unpins in the cluster',
    type: 'Pins',
    options: noOptions,
    handle: async ({ cluster }, { arg }, signal) => {
      const pin = await cluster.unpinPath(readPath(arg, BAD_PATH), { signal })
      return pinsReply(cidToText(pin.cid))
    }
  }),
  proxyRoute({
    name: 'pinUpdate',
    method: 'POST',
    path: '/api/v0/pin/update',
    summary: 'Pins with the options of another pin, and removes the old pin once the new one has its replicas',
    query: { keepOld: keepOldParameter },
    responses: [{ status: 200, doc: 'Old and new CID', type: 'Pins' }],
    errors: { 400: 'An argument is missing', 500: FAILED },
    handle: ({ cluster }, { keepOld }, { url, signal }) => update(cluster, argumentsOf(url), keepOld, signal)
  })
]

async function update(
  cluster: ProxyContext['cluster'],
  [fromPath, toPath]: readonly string[],
  keepOld: boolean,
  signal: AbortSignal
): Promise<Reply> {
  if (fromPath === undefined) return missing('from-path')
  if (toPath === undefined) return missing('to-path')
  const paths = [
    readPath(fromPath, 'error parsing "from-path" argument'),
    readPath(toPath, 'error parsing "to-path" argument')
  ] as const
  const from = await cluster.resolve(paths[0], { signal })
  const to = await cluster.resolve(paths[1], { signal })
  if (from.equals(to)) {
    // Nothing changes, but the pin has to exist.
    await cluster.pinGet(from, { signal })
  } else {
    await cluster.pin(
      to,
      { ...defaultPinOptions(), pinUpdate: from },
      { signal, supersedes: keepOld ? undefined : from }
    )
  }
  return pinsReply(cidToText(from), cidToText(to))
}

function missing(argument: string): Reply {
  return failure(proxyErrorBody, 400, `argument "${argument}" is required`)
}

function argumentsOf(target: string): string[] {
  const mark = target.indexOf('?')
  return mark < 0 ? [] : new URLSearchParams(target.slice(mark + 1)).getAll('arg')
}
