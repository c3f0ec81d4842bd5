import { VERSION } from '@ipfs-cluster/core/internal-do-not-import/peer'
import type { Difference } from './replay.ts'
import type { Case, Recorded } from './vectors.ts'

/** Methods of the paths for which cases use a wrong method. */
const ALLOWED: readonly [path: RegExp, methods: string][] = [
  [/^\/pins\/(?:ipfs|ipns|ipld)\/.+$/, 'DELETE, POST'],
  [/^\/pins\/[^/]+\/recover$/, 'POST'],
  [/^\/pins\/[^/]+$/, 'DELETE, GET, PATCH, POST'],
  [/^\/peers\/[^/]+$/, 'DELETE'],
  [/^\/peers$/, 'GET, POST'],
  [/^\/(?:add|token|ipfs\/gc)$/, 'POST'],
  [/^\/(?:id|version|pins|allocations(?:\/[^/]+)?|health(?:\/.*)?|monitor\/metrics(?:\/.*)?)$/, 'GET']
]

/** A difference of all APIs. */
export const HEADER_LIMIT_DIFFERENCE: Difference = {
  reason: 'The refusal of large headers continues with the limit and its option',
  cases: ({ response }) => response.status === 431,
  correct: (response) => ({
    ...response,
    body: `${response.body}: the URL and the headers exceed 8192 bytes. Shorten the name, metadata or arguments, or raise max_header_bytes of this API in service.json`
  })
}

/** Differences of the HTTP layer, independent of the cluster. */
export const HTTP_DIFFERENCES: readonly Difference[] = [
  HEADER_LIMIT_DIFFERENCE,
  {
    reason: 'A wrong method on a known path is 405 with an Allow header, never 404',
    cases: (recorded) => recorded.request.method !== 'BREW' && isWrongMethod(recorded),
    correct: (response, { request, config }) => ({
      ...response,
      status: 405,
      headers: [
        ...withoutHeader(response.headers, 'Content-Type'),
        ...configuredHeaders(config),
        ['Content-Type', 'application/json'],
        ['Allow', allowedFor(request.path) ?? '']
      ],
      body_kind: request.method === 'HEAD' ? 'empty' : 'json',
      body: request.method === 'HEAD' ? '' : '{"code":405,"message":"method not allowed"}\n'
    })
  },
  {
    reason: 'A response without chunks has no trailers, so none are announced',
    cases: ({ response, request }) => response.status === 204 || request.raw?.includes('HTTP/1.0') === true,
    correct: (response) => ({ ...response, headers: withoutHeader(response.headers, 'Trailer') })
  },
  {
    reason: 'The root is an unknown path, not a redirect to itself',
    cases: ['route-root'],
    correct: (response) => notFound(response)
  },
  {
    reason: 'A redirect to the clean path keeps the method',
    cases: ['route-double-slash', 'route-dot-segments'],
    correct: (response) => ({ ...response, status: 308 })
  }
]

/** Differences of a whole peer: those of the HTTP layer, and corrected bugs of the Go release. */
export const PEER_DIFFERENCES: readonly Difference[] = [
  ...HTTP_DIFFERENCES,
  {
    reason: 'The version is that of the Go release with ours as build metadata',
    cases: ({ response }) => response.body.includes('"version":"1.1.6"'),
    correct: (response) => withBody(response, response.body.replaceAll('"version":"1.1.6"', `"version":"${VERSION}"`))
  },
  {
    reason: 'PATCH changes options of a pin, and this request has none',
    cases: ['method-patch-pin'],
    correct: (response) => ({
      ...response,
      status: 400,
      headers: [
        ['Content-Type', 'application/json'],
        ['Vary', 'Origin']
      ],
      body_kind: 'json',
      body: '{"code":400,"message":"error decoding the pin: Unexpected end of JSON input"}\n'
    })
  },
  {
    reason: 'A malformed pin option ends the request; the Go release continues after its response',
    cases: ({ name }) => /^(?:pin-opt-bad|status-opt-bad|pinpath-opt-bad)/.test(name),
    correct: (response) => ({ ...response, body_kind: 'json', body: `${response.body.split('\n', 1)[0]}\n` })
  },
  {
    reason: 'Direct pins can be created on the CID route too',
    cases: ['pin-direct-cid-route', 'allocation-direct-cid-route', 'unpin-direct-cid-route'],
    correct: (response: Recorded): Recorded =>
      withBody(
        response,
        response.body.replace('"mode":"recursive"', '"mode":"direct"').replace('"max_depth":-1', '"max_depth":0')
      )
  },
  {
    reason:
      'Lists have the correct status of direct pins. (The other CID has the allocations of its last accepted pin.)',
    cases: ['pins-direct'],
    correct: directPinned
  },
  {
    reason: 'A direct pin that is pinned needs no recovery',
    cases: ['recover-all-direct'],
    correct: emptyList
  },
  {
    reason: 'A pin with an active or failed operation is not unexpectedly unpinned',
    cases: ['pins-unexpected-filter', 'filter-unexpected'],
    correct: emptyList
  },
  {
    reason: 'The error of a pin without progress is a timeout, not "context canceled"',
    cases: ['status-pin-error', 'pins-error', 'pins-pin-error'],
    volatile: [{ at: 'body.peer_map.{peer}.error', kind: 'text' }]
  },
  {
    reason: 'The result of a garbage collection depends on the IPFS node',
    cases: ['gc'],
    volatile: [{ at: 'body.peer_map.{peer}.keys', kind: 'list' }]
  },
  {
    reason: 'A body without parts is refused; the Go release resets the connection',
    cases: ['add-empty-multipart', 'add-empty-multipart-array'],
    correct: (response) => ({
      ...response,
      status: 400,
      headers: [
        ['Content-Type', 'application/json'],
        ['Vary', 'Origin']
      ],
      body_kind: 'json',
      body: '{"code":400,"message":"multipart: the request body has no parts"}\n'
    })
  },
  {
    reason: 'Shards have only blocks of the content; the Go release adds a directory that nothing links to',
    cases: ['add-shard', 'add-shard-allocations'],
    correct: (response) => withBody(response, response.body.replaceAll('size":2949', 'size":2852'))
  },
  {
    reason: 'Peers with the same bootstrap peer discover each other, and connect their IPFS nodes',
    cases: ['graph', 'ipfsdown-graph'],
    volatile: [
      { at: 'body.cluster_links.{peer}', kind: 'list' },
      { at: 'body.ipfs_links.{peer}', kind: 'list' }
    ]
  },
  {
    reason: 'A pin stays remote on a peer whose IPFS node is down',
    cases: ['ipfsdown-pins-all'],
    correct: (response) => withBody(response, response.body.replaceAll(/.+/g, withRemotePins))
  },
  {
    reason: 'A filter also matches the status of peers that do not respond',
    cases: ['ipfsdown-pins'],
    correct: (response) => ({
      ...response,
      status: 200,
      headers: [...response.headers, ['Trailer', 'X-Stream-Error']],
      framing: 'chunked',
      body_kind: 'ndjson',
      body: '{}\n',
      trailers: [['X-Stream-Error', '']]
    }),
    volatile: [
      { at: 'body[]', kind: 'any number' },
      { at: 'body[]', kind: 'object' }
    ]
  },
  {
    reason: 'An add that fails before its first line has an error status',
    cases: ['add-hash-unknown-stream', 'add-not-enough-stream', 'add-no-body'],
    correct: withErrorStatus
  },
  {
    reason: 'Objects that could not be stored are not reported as added',
    cases: ['ipfsdown-add-stream'],
    correct: withErrorStatus
  },
  {
    reason: 'A truncated file is refused',
    cases: ['add-truncated'],
    correct: withErrorStatus
  },
  {
    reason: 'The newest pin had not reached all recorded peers yet',
    cases: ({ name, response }) => name === 'pins' && response.body.includes('"name":"r3"'),
    correct: (response: Recorded): Recorded => {
      const [everywhere = ''] = /"peer_map":\{[^\n]*(?=\}\n)/.exec(lineOf(response.body, 'r1')) ?? []
      const newest = lineOf(response.body, 'r3')
      return withBody(response, response.body.replace(newest, newest.replace(/"peer_map":.*(?=\}\n)/, everywhere)))
    }
  },
  {
    reason: 'The newest pin had not reached the recorded peer yet',
    cases: ({ name, response }) => name === 'allocations' && response.body.includes('"name":"r1"'),
    correct: (response: Recorded): Recorded => {
      const newest = lineOf(response.body, 'r1').replace('"name":"r1"', '"name":"r3"')
      const cid = 'QmP63DkAFEnDYNjDYBpyNDfttu1fvUw99x1brscPzpqmmq'
      return withBody(response, response.body + newest.replace('bafkqabtimvwgy3yk', cid))
    }
  },
  {
    reason: 'Without a leader the error names the missing peers',
    cases: ['noquorum-pin', 'noquorum-unpin', 'noquorum-peerrm'],
    volatile: [{ at: 'body.message', kind: 'text' }]
  },
  {
    reason: 'A pin without a name does not get that of the previous log entry',
    cases: ['noquorum-allocations', 'noquorum-pins'],
    correct: (response) => withBody(response, response.body.replace('"name":"r3"', '"name":""'))
  }
]

/** Moves the error of a stream from its trailer into a response with the status 500. */
export function withErrorStatus(response: Recorded, { api }: Case): Recorded {
  const message = response.trailers?.[0]?.[1]
  const error = api === 'proxy' ? { Message: message, Code: 0, Type: 'error' } : { code: 500, message }
  return { ...response, status: 500, body_kind: 'json', body: `${JSON.stringify(error)}\n`, trailers: [] }
}

/** Line of the pin with a name, with its newline. */
function lineOf(body: string, name: string): string {
  return body.split(/(?<=\n)/).find((line) => line.includes(`"name":"${name}"`)) ?? ''
}

function withBody(response: Recorded, body: string): Recorded {
  return { ...response, body }
}

function directPinned(response: Recorded): Recorded {
  const [peer] = /12D3KooW\w+/.exec(response.body) ?? []
  const body = response.body
    .replace('"status":"unexpectedly_unpinned"', '"status":"pinned"')
    .replace('"error":"the item should be pinned but it is not"', '"error":""')
    .replace(/("cid":"bafkqabtimvwgy3yk","name":"","allocations":)\[\]/, `$1["${peer}"]`)
  return withBody(response, body)
}

/** Response for an empty list. */
function emptyList(response: Recorded): Recorded {
  return {
    ...response,
    status: 204,
    headers: withoutHeader(response.headers, 'Trailer'),
    framing: 'none',
    body_kind: 'empty',
    body: '',
    trailers: null
  }
}

function isWrongMethod({ request, response }: Case): boolean {
  const methods = allowedFor(request.path)?.split(', ')
  const isPreflight = Object.keys(request.headers ?? {}).includes('Access-Control-Request-Method')
  const isRefused = response.status === 404 || response.status === 405
  return isRefused && !isPreflight && methods !== undefined && !methods.includes(request.method)
}

function allowedFor(path: string): string | undefined {
  const [bare = ''] = path.split('?', 1)
  return ALLOWED.find(([pattern]) => pattern.test(bare))?.[1]
}

/** Our 405 has the configured headers, like other responses. */
function configuredHeaders(config: Case['config']): [string, string][] {
  const headers = (config?.['api.restapi']?.headers ?? {}) as Record<string, string[]>
  return Object.entries(headers).flatMap(([name, values]) => values.map((value): [string, string] => [name, value]))
}

export function withoutHeader(headers: [string, string][], name: string): [string, string][] {
  return headers.filter(([key]) => key !== name)
}

function notFound(response: Recorded): Recorded {
  const headers: [string, string][] = [
    ['Content-Type', 'application/json'],
    ['Vary', 'Origin']
  ]
  return { ...response, status: 404, headers, body_kind: 'json', body: '{"code":404,"message":"not found"}\n' }
}

/** Replaces the errors of the peers that a pin is not allocated to. */
function withRemotePins(line: string): string {
  const pin = JSON.parse(line) as { created: string; allocations: string[]; peer_map: Record<string, object> }
  for (const [peer, info] of Object.entries(pin.peer_map)) {
    if (pin.allocations.length > 0 && !pin.allocations.includes(peer))
      pin.peer_map[peer] = { ...info, status: 'remote', timestamp: pin.created, error: '' }
  }
  return JSON.stringify(pin)
}
