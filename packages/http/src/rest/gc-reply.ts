import { GlobalRepoGc, IpfsRepoGc, joinRepoGc, quote, RepoGc } from '@ipfs-cluster/api'
import { document, lines } from '../reply/reply.ts'
import type { Reply } from '../reply/reply.ts'

/** Maximum number of results for which the response is buffered, so that a failure is reported as a status. */
const MAX_BUFFERED = 5000

/**
 * Responds with the results of a garbage collection, in constant memory.
 *
 * @param isInParts - sends a document for each part of a large result, instead of the single document of the Go release
 */
export async function gcReply(source: AsyncIterable<RepoGc>, isInParts: boolean): Promise<Reply> {
  const iterator = source[Symbol.asyncIterator]()
  const first: RepoGc[] = []
  for (let count = 0; count <= MAX_BUFFERED;) {
    const next = await iterator.next()
    if (next.done === true) return document(GlobalRepoGc.toText(joinRepoGc(first)))
    first.push(next.value)
    count += next.value.keys.length
  }
  async function* parts(): AsyncGenerator<RepoGc, void, undefined> {
    try {
      yield* first.splice(0)
      yield* { [Symbol.asyncIterator]: () => iterator }
    } finally {
      await iterator.return?.()
    }
  }
  return { ...lines(isInParts ? documents(parts()) : oneDocument(parts())), resetOnError: true }
}

async function* documents(parts: AsyncIterable<RepoGc>): AsyncGenerator<string, void, undefined> {
  for await (const part of parts) yield `${GlobalRepoGc.toText(joinRepoGc([part]))}\n`
}

async function* oneDocument(parts: AsyncIterable<RepoGc>): AsyncGenerator<string, void, undefined> {
  let last: RepoGc | undefined
  let separator = ''
  yield '{"peer_map":{'
  for await (const part of parts) {
    if (part.peer !== last?.peer) {
      yield `${last === undefined ? '' : `${aroundKeys(last).after},`}${quote(part.peer)}:${aroundKeys(part).before}`
      separator = ''
    }
    last = part
    if (part.keys.length === 0) continue
    yield separator + part.keys.map((key) => IpfsRepoGc.toText(key)).join(',')
    separator = ','
  }
  yield `${last === undefined ? '' : aroundKeys(last).after}}}\n`
}

/**
 * Splits the JSON of a result into the text before and after its keys. Quotes within strings are escaped, so they
 * cannot match.
 */
function aroundKeys(part: RepoGc): { before: string; after: string } {
  const [before = '', after = ''] = RepoGc.toText({ ...part, keys: [] }).split(/(?<="keys":\[)/)
  return { before, after }
}
