import { withoutHeader } from './differences.ts'
import type { Difference } from './replay.ts'
import type { Case, Recorded } from './vectors.ts'

const REASONS: Readonly<Record<number, string>> = { 400: 'BAD_REQUEST', 401: 'UNAUTHORIZED', 404: 'NOT_FOUND' }

/** Error messages for malformed queries. */
const QUERY_ERROR = /"reason":"error (?:decoding cid|in 'name'|(?:decoding|parsing|unmarshalling) '\w+' query param)/

const METHODS: Readonly<Record<string, string>> = { '/pins': 'GET, POST', '/pins/{requestid}': 'DELETE, GET, POST' }

/** CID that was added on another peer just before the list was requested. */
const ADDED_LOCALLY = 'QmczBvC3FUwB6c823eEB8x8Dd8uCCMorrLJe3WPwMgFqgf'

/** Options of the pin that the transcript replaces. Its successors inherit them. */
const REPLACED = {
  name: 'first',
  origins: ['/ip4/10.0.0.1/tcp/4001'],
  meta: { app: 'x', k: 'v' }
}

/** Differences of the Pinning Service API, where the Go release deviates from the specification. */
export const PINSVC_DIFFERENCES: readonly Difference[] = [
  {
    reason: 'A CID that was just added on another peer is in the list',
    cases: ['pinsvc-list'],
    correct: (response: Recorded): Recorded => {
      const { results } = JSON.parse(response.body) as { results: { requestid: string; pin: object }[] }
      const [added = { requestid: '', pin: {} }] = results.slice(-1)
      const late = { ...added, requestid: ADDED_LOCALLY, pin: { ...added.pin, cid: ADDED_LOCALLY } }
      return withBody(response, `${JSON.stringify({ count: results.length + 1, results: [...results, late] })}\n`)
    }
  },
  {
    reason: 'A pin that needs a peer whose IPFS node is down is still being pinned, since the others have replicas',
    cases: ['ipfsdown-pinsvc'],
    correct: (response) => withBody(response, response.body.replace('"status":"failed"', '"status":"pinning"'))
  },
  {
    reason: 'The status of a request to pin is 202',
    cases: ({ request, response }) => request.method === 'POST' && response.body.includes('"requestid"'),
    correct: (response) => ({ ...response, status: response.status === 200 ? 202 : response.status })
  },
  {
    reason: 'Creation times are unique, so they always have a fraction',
    cases: ({ response }) => response.body.includes('"created"'),
    correct: (response) => withBody(response, response.body.replaceAll(/("created":"[^".]*)(?:\.\d+)?Z"/g, '$1.123Z"'))
  },
  {
    reason: 'A malformed query is 400, not 500',
    cases: ({ response }) => QUERY_ERROR.test(response.body),
    correct: (response) => ({ ...response, status: 400 })
  },
  {
    reason: 'A page has at least one pin',
    cases: ['list-limit-zero'],
    correct: (response) =>
      withBody(
        { ...response, status: 400 },
        `{"error":{"reason":"BAD_REQUEST","details":"error in 'limit' query param: it must be 1 or more"}}\n`
      )
  },
  {
    reason: 'A malformed request ID ends the request, with a single document',
    cases: ['replace-bad-id'],
    correct: (response) => ({ ...response, body_kind: 'json', body: `${response.body.split('\n', 1)[0]}\n` })
  },
  {
    reason: 'Reasons are the codes of the specification, and the message is in the details',
    cases: ({ response }) => response.body.includes('{"error":{"reason":'),
    correct: (response) =>
      withBody(response, response.body.replace('"reason":', `"reason":"${REASONS[response.status]}","details":`))
  },
  {
    reason: 'A filter by CID does not disable the others',
    cases: ['list-cid-with-name'],
    correct: (response) => withBody(response, '{"count":0,"results":[]}\n')
  },
  {
    reason: 'A request without a CID is refused',
    cases: ['add-no-cid', 'add-null-cid'],
    correct: (response) => ({
      ...response,
      status: 400,
      headers: [...withoutHeader(response.headers, 'Content-Type'), ['Content-Type', 'application/json']],
      body_kind: 'json',
      body: '{"error":{"reason":"BAD_REQUEST","details":"error decoding request body: cid is missing"}}\n'
    })
  },
  {
    reason: 'A name has up to 255 characters, escaped or not',
    cases: ['add-name-escaped'],
    correct: (response: Recorded, { request }: Case): Recorded => {
      const pin = JSON.parse(request.body ?? '') as { cid: string; name: string }
      return { ...response, status: 202, body: `${JSON.stringify(pinStatus('queued', pin))}\n` }
    },
    volatile: [{ at: 'body.created', kind: 'time' }]
  },
  {
    reason: 'A replaced pin stays while the new one has no replica, here because no node provides it',
    cases: ['replace-old-gone'],
    correct: (response: Recorded, { request }: Case): Recorded => {
      const cid = request.path.replace('/pins/', '')
      return { ...response, status: 200, body: `${JSON.stringify(pinStatus('pinned', { cid, ...REPLACED }))}\n` }
    },
    volatile: [{ at: 'body.created', kind: 'time' }]
  },
  {
    reason: 'The pin that has stayed can be replaced again',
    cases: ['replace-missing'],
    correct: (response: Recorded, { request }: Case): Recorded => {
      const { cid } = JSON.parse(request.body ?? '') as { cid: string }
      return { ...response, status: 202, body: `${JSON.stringify(pinStatus('queued', { cid, ...REPLACED }))}\n` }
    },
    volatile: [{ at: 'body.created', kind: 'time' }]
  },
  {
    reason: 'The second replacement has its replica, so the old pin is removed; the new one has inherited its options',
    cases: ['replace-same'],
    awaitsReplacements: true,
    correct: (response: Recorded): Recorded => {
      const status = JSON.parse(response.body) as { pin: { cid: string } }
      const pin = { cid: status.pin.cid, ...REPLACED, name: 'same' }
      return withBody(response, `${JSON.stringify({ ...status, pin })}\n`)
    }
  },
  {
    reason: 'The inherited origin has the ID of our IPFS node',
    cases: ['replace-old-gone', 'replace-missing', 'replace-same', 'replace-same-after'],
    volatile: [{ at: 'body.pin.origins[]', kind: 'multiaddr' }]
  },
  {
    reason: 'Replacing a pin by the same CID keeps it',
    cases: ['replace-same-after'],
    correct: (response: Recorded, { request }: Case): Recorded => {
      const cid = request.path.replace('/pins/', '')
      return {
        ...response,
        status: 200,
        body: `${JSON.stringify(pinStatus('pinned', { cid, ...REPLACED, name: 'same' }))}\n`
      }
    },
    volatile: [
      { at: 'body.created', kind: 'time' },
      { at: 'body.status', kind: 'race: queued, pinning or pinned' }
    ]
  },
  {
    reason: 'The pin that was replaced by the same CID is still there',
    cases: ['cors-simple'],
    correct: (response) => withBody(response, response.body.replace('"count":2', '"count":3')),
    volatile: [{ at: 'body.results', kind: 'the two and the one' }]
  },
  {
    reason: 'A wrong method on a known path is 405 with an Allow header, never 404',
    cases: ['put-pin', 'method-patch', 'method-delete-pins'],
    correct: (response, { request }) => ({
      ...response,
      status: 405,
      headers: [
        ['Content-Type', 'application/json'],
        ['Vary', 'Origin'],
        ['Allow', METHODS[request.path.replace(/^\/pins\/.+/, '/pins/{requestid}')] ?? '']
      ],
      body_kind: 'json',
      body: '{"error":{"reason":"METHOD_NOT_ALLOWED","details":"method not allowed"}}\n'
    })
  }
]

const INFO = {
  source: 'IPFS cluster API',
  warning1: 'CID used for requestID. Conflicts possible',
  warning2: 'experimental'
}

function pinStatus(status: string, pin: { cid: string; name: string }): Record<string, unknown> {
  return { requestid: pin.cid, status, created: '2026-11-21T09:37:21.123Z', pin, delegates: [], info: INFO }
}

function withBody(response: Recorded, body: string): Recorded {
  return { ...response, body }
}
