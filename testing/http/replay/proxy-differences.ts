import { HEADER_LIMIT_DIFFERENCE, withErrorStatus, withoutHeader } from './differences.ts'
import type { Difference } from './replay.ts'
import type { Case, Recorded } from './vectors.ts'

const FORBIDDEN: Recorded = {
  status: 403,
  headers: [
    ['Content-Type', 'text/plain; charset=utf-8'],
    ['X-Content-Type-Options', 'nosniff']
  ],
  framing: 'content-length',
  body_kind: 'text',
  body: '403 - Forbidden\n'
}

/** Headers of all responses that the cluster serves itself, as in the Go release. */
const CLUSTER_HEADERS: Readonly<Record<string, string>> = {
  Server: 'ipfs-cluster/ipfsproxy/1.1.6',
  Vary: 'Origin, Access-Control-Request-Method, Access-Control-Request-Headers'
}

const NODE_CASES = /^(?:pass-|options|head$|delete-|pin-verify|cors-pass|referer-pass|swarm-|api-v1|\w+-put-plain)/

/** True if the recorded response is that of the node. */
export function isOfNode({ name }: Case): boolean {
  return !['pass-double-slash', 'pass-trailing-slash'].includes(name) && NODE_CASES.test(name)
}

/** Differences of the IPFS proxy. */
export const PROXY_DIFFERENCES: readonly Difference[] = [
  HEADER_LIMIT_DIFFERENCE,
  {
    reason: 'Preflight responses of the embedded node have no Vary header to copy',
    isOfEmbeddedNode: true,
    cases: (recorded) => !isOfNode(recorded),
    correct: (response) => ({ ...response, headers: withoutHeader(response.headers, 'Vary') })
  },
  {
    reason: 'Pages of origins that the node does not allow are refused, as the node does',
    cases: ['cors-hijacked', 'cors-hijacked-foreign'],
    correct: () => FORBIDDEN
  },
  {
    reason: 'Direct pins have the type direct in every form of the list',
    cases: ['pin-ls-cid-direct'],
    correct: (response) => withBody(response, response.body.replace('"recursive"', '"direct"'))
  },
  {
    reason: 'Direct pins have the type direct in every form of the list; recursive=false creates one',
    cases: ['pin-ls', 'pin-ls-s', 'pin-ls-quiet', 'pin-ls-after-update'],
    volatile: ['body.Keys.{peer}.Type', 'body[].Type'].map((at) => ({ at, kind: 'race: recursive or direct' }))
  },
  {
    reason: 'An update removes the old pin only once the new one has its replicas',
    cases: ['pin-ls-after-update'],
    awaitsReplacements: true
  },
  {
    reason: 'Every argument is pinned, not only the first',
    cases: ['pin-add-two-args'],
    correct: (response, { request }) =>
      withBody(response, JSON.stringify({ Pins: new URLSearchParams(request.path.split('?')[1]).getAll('arg') }))
  },
  {
    reason: 'This CID has a recursive pin already, as the second argument of pin-add-two-args',
    cases: ['pin-add-recursive-false'],
    correct: (response) =>
      failed(
        response,
        'cannot repin a CID which is already pinned in recursive mode (new pin is pinned as direct). Unpin it first.'
      )
  },
  {
    reason: 'The cluster also serves its commands with a trailing slash, which Kubo reads as an empty argument',
    cases: ['pass-trailing-slash'],
    correct: (response) => ({
      ...failed(response, 'Error parsing IPFS Path: invalid path "": path does not have enough components'),
      framing: 'content-length',
      headers: ['Trailer', 'Access-Control-Allow-Headers']
        .reduce(withoutHeader, response.headers)
        .map(([name, value]) => [name, CLUSTER_HEADERS[name] ?? value])
    })
  },
  {
    reason: 'A list of one type has no pins of other types',
    cases: ['pin-ls-cid-type'],
    correct: (response: Recorded, { request }: Case): Recorded => {
      const cid = new URLSearchParams(request.path.split('?')[1]).get('arg')
      return {
        ...response,
        status: 500,
        body: JSON.stringify({ Message: `Error: path '${cid}' is not pinned`, Code: 0, Type: 'error' })
      }
    }
  },
  {
    reason: 'Paths are accepted as arguments, not only CIDs',
    cases: ['pin-ls-path'],
    correct: (response: Recorded, { request }: Case): Recorded => {
      const cid = request.path.split('/').at(-1) ?? ''
      return { ...response, status: 200, body: JSON.stringify({ Keys: { [cid]: { Type: 'recursive' } } }) }
    }
  },
  {
    reason: 'A refused request adds nothing',
    cases: ['add-only-hash'],
    correct: (response) => ({ ...response, body_kind: 'json', body: `${response.body.split('}{', 1)[0]}}` })
  },
  {
    reason: 'An add that fails before its first line has an error status',
    cases: ['add-hash-error'],
    correct: withErrorStatus
  },
  {
    reason: 'Refused requests have created no pins',
    cases: ['pins-after-puts'],
    correct: (response) => withBody(response, response.body.replace(/"QmPZTMC[^}]*\},/, ''))
  },
  {
    reason: 'There are further fields, which clients read',
    cases: ['repo-stat', 'repo-stat-get', 'proxy-repo-stat', 'ipfsdown-proxy-stat'],
    correct: (response) =>
      withBody(response, response.body.replace('}', ',"NumObjects":1,"RepoPath":"/tmp","Version":"fs-repo@18"}')),
    volatile: ['NumObjects', 'RepoPath', 'Version'].map((key) => ({ at: `body.${key}`, kind: 'of the node' }))
  },
  {
    reason: 'A redirect to the clean path keeps the method',
    cases: ['pass-double-slash'],
    correct: (response) => ({ ...response, status: 308 })
  },
  {
    reason: 'The result of a garbage collection depends on the IPFS node',
    cases: ['repo-gc'],
    volatile: [
      { at: 'body[]', kind: 'any number' },
      { at: 'body[].Key./', kind: 'text' }
    ]
  },
  {
    reason: 'The error message is that of the IPFS node',
    cases: ['dag-put-pin-bad'],
    volatile: [{ at: 'body.Message', kind: 'text' }]
  }
]

function failed(response: Recorded, message: string): Recorded {
  return { ...response, status: 500, body: JSON.stringify({ Message: message, Code: 0, Type: 'error' }) }
}

function withBody(response: Recorded, body: string): Recorded {
  return { ...response, body }
}
