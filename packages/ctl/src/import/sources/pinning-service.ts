import { Time } from '@ipfs-cluster/api'
import { FingerprintSet } from '@ipfs-cluster/dag'
import { fieldsOf } from '../remote.ts'
import type { Remote } from '../remote.ts'
import { entryOf } from './entries.ts'
import type { Listing, SourcePin } from './interface.ts'
import { usableAddresses } from './origins.ts'

/** The largest page that the specification allows. */
const PAGE_SIZE = 1000
const MAX_PAGE_BYTES = 32 * 1024 * 1024
const MILLISECOND = 1_000_000n

type Service = Pick<Remote, 'json' | 'url'>

interface Page {
  readonly count: number
  /** `created` is in nanoseconds since the Unix epoch. */
  readonly results: readonly { id: string; created: bigint; entry: SourcePin | Error }[]
}

/**
 * Lists an account of the [Pinning Service API](https://ipfs.github.io/pinning-services-api-spec/). The API pages by
 * creation time, which some services do not keep unique. Pages therefore overlap, and the total is verified.
 */
export async function* listService(service: Service): Listing {
  const seen = new FingerprintSet()
  const unseen = ({ results }: Page): (SourcePin | Error)[] =>
    results.filter(({ id }) => seen.add(id)).map(({ entry }) => entry)
  let page = await readPage(service, PAGE_SIZE)
  const total = page.count
  let cursors: bigint[] = []
  while (page.results.length > 0) {
    const entries = unseen(page)
    yield* entries
    if (entries.length > 0) cursors = cursorsAfter(page)
    const before = cursors.shift()
    if (before === undefined) throw new Error('the service repeats a page, because it ignores the parameter "before"')
    page = await readPage(service, PAGE_SIZE, before)
  }
  if (seen.size >= total) return
  // Paging cannot list unsorted pins, or more than a page with the same time. Some such services accept any limit, so
  // the last attempt requests all pins in one page.
  const all = await readPage(service, total + PAGE_SIZE).catch(() => undefined)
  if (all !== undefined) yield* unseen(all)
  if (all !== undefined && new Set(all.results.map(({ id }) => id)).size >= total) return
  throw new Error(
    `the service listed ${seen.size} of its ${total} pins. Either pins were removed meanwhile, or too many have the ` +
      'same creation time. If the error persists, export the CIDs from the service and import that file'
  )
}

/**
 * Values of `before` to try until one yields new pins. The first one requests the oldest time of the page again, and
 * the last one gets past that time even if the service treats `before` as inclusive.
 */
function cursorsAfter({ results }: Page): bigint[] {
  const times = [...new Set(results.map(({ created }) => created))].sort((a, b) => Number(a - b))
  const [oldest = 0n, next = oldest + MILLISECOND] = times
  return [next, oldest, oldest - MILLISECOND]
}

async function readPage(service: Service, limit: number, before?: bigint): Promise<Page> {
  const cursor = before === undefined ? '' : `&before=${encodeURIComponent(utcText(before))}`
  // By default, a service omits the pins that it does not store at the moment.
  const path = `/pins?status=queued,pinning,pinned,failed&limit=${limit}${cursor}`
  const { count, results } = await service.json('GET', path, MAX_PAGE_BYTES)
  if (typeof count !== 'number' || !(Array.isArray(results) || results === null))
    throw new Error('the response is not a list of pins. Check that the URL is the endpoint of a Pinning Service API')
  return { count, results: (results ?? []).map((result) => readResult(result, service.url)) }
}

function utcText(time: bigint): string {
  const { seconds, nanoseconds } = Time.fromUnixNanoseconds(time)
  return new Time(seconds, nanoseconds, 0).toString()
}

function readResult(result: unknown, source: URL): Page['results'][number] {
  const { requestid, created, pin, delegates } = fieldsOf(result)
  const { cid, name, meta, origins } = fieldsOf(pin)
  if (typeof created !== 'string') throw new Error('a pin has no creation time')
  const metadata = Object.fromEntries(
    Object.entries(fieldsOf(meta)).map(([key, value]) => [
      key,
      typeof value === 'string' ? value : JSON.stringify(value)
    ])
  )
  const holders = usableAddresses(delegates, source)
  return {
    id: JSON.stringify([requestid, cid]),
    created: Time.parse(created).toUnixNanoseconds(),
    entry: entryOf(cid, name, { metadata, origins: holders.length > 0 ? holders : usableAddresses(origins, source) })
  }
}
