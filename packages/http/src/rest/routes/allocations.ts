import { ACTIONS, ClusterError, getText, PinsetCount, PinTotals, SizedPin } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { parseGrouping, totalPins } from '../../pinset/totals.ts'
import type { Grouping } from '../../pinset/totals.ts'
import { line, lines } from '../../reply/reply.ts'
import { flag } from '../../routing/route.ts'
import type { QueryGroup, Route } from '../../routing/route.ts'
import { PAGE_HEADERS, pageLines } from '../listing/page-lines.ts'
import { listSelected, readPage, viewSelected } from '../listing/page.ts'
import { selection, unpagedSelection, viewFor } from '../listing/selection.ts'
import { pinLines, sizedPinLines, storedPinLines } from '../stored-pins.ts'
import { checkedPinOptions, cidParameter, pinTypeFilter } from '../parameters.ts'
import { BAD_ARGUMENT, clusterRoute, FAILED, NOT_PINNED } from '../route.ts'
import { mapStream } from '../streams.ts'

const sizeFlag = flag('size', 'Include the size of each pin, if it is known')
const ownersFlag = flag('owners', 'Include the users and aliases that keep each pin. Ignored for the role `user`')

const grouping: QueryGroup<Grouping | undefined> = {
  parameters: [{ name: 'by', type: 'string', doc: 'Also sum for each `owner`, `policy` or value of `metadata.<key>`' }],
  read(query) {
    const text = getText(query, 'by')
    const by = parseGrouping(text)
    if (text === '' || by !== undefined) return by
    throw new ClusterError('ERR_BAD_REQUEST', 'parameter by must be owner, policy or metadata.<key>')
  }
}

/** Routes that list the pinset, without the status on the peers. */
export const allocationRoutes: readonly Route<Cluster>[] = [
  clusterRoute({
    name: 'allocations',
    method: 'GET',
    path: '/allocations',
    access: 'pins:read',
    summary: 'Lists the pinset',
    query: { types: pinTypeFilter, selected: selection, size: sizeFlag, owners: ownersFlag },
    responses: [
      { status: 200, doc: 'A stream of pins', type: SizedPin, form: 'lines', headers: PAGE_HEADERS },
      { status: 204, doc: 'No pins match' }
    ],
    errors: { 400: BAD_ARGUMENT, 500: FAILED },
    handle: async (shared, { types, selected, ...details }, { signal }) => {
      const cluster = viewFor(shared, selected)
      const options = { types, signal }
      const { state } = cluster
      const hasDetails = details.size || details.owners
      const encode: typeof storedPinLines = hasDetails
        ? (batches) => sizedPinLines(batches, (pins) => withDetails(cluster, pins, details, signal))
        : storedPinLines
      if (selected === undefined)
        return lines(hasDetails ? encode(state.listStored(options)) : pinLines(state.listLines(options)))
      if (selected.limit === undefined) return lines(encode(listSelected(cluster, selected, options)))
      const { pins, next } = await readPage(cluster, selected, selected.limit, options)
      return pageLines(encode([pins]), next)
    }
  }),
  clusterRoute({
    name: 'allocationCount',
    method: 'GET',
    path: '/allocations/count',
    access: 'pins:read',
    isExtension: true,
    summary: 'Counts the pins in the pinset, without a scan',
    responses: [{ status: 200, doc: 'The number of pins', type: PinsetCount }],
    errors: { 500: FAILED },
    handle: async ({ state }) => line(PinsetCount.toLine({ count: await state.count() }))
  }),
  clusterRoute({
    name: 'allocationTotals',
    method: 'GET',
    path: '/allocations/totals',
    access: 'pins:read',
    isExtension: true,
    summary: 'Sums the sizes of the selected pins, with and without their replicas',
    query: { selected: unpagedSelection, by: grouping },
    responses: [{ status: 200, doc: 'The sums', type: PinTotals }],
    errors: { 400: BAD_ARGUMENT, 413: 'The pins have too many different values', 500: FAILED },
    handle: async (shared, { selected, by }, { signal }) => {
      const cluster = viewFor(shared, selected)
      return line(
        PinTotals.toLine(await totalPins(cluster, viewSelected(cluster, selected?.filter, signal), { by, signal }))
      )
    }
  }),
  clusterRoute({
    name: 'allocation',
    method: 'GET',
    path: '/allocations/{cid}',
    access: 'status:read',
    summary: 'Returns a pin with its options and allocations',
    params: { cid: cidParameter },
    query: { checked: checkedPinOptions, size: sizeFlag, owners: ownersFlag },
    responses: [{ status: 200, doc: 'The pin', type: SizedPin }],
    errors: { 400: BAD_ARGUMENT, 404: NOT_PINNED, 500: FAILED },
    handle: async (cluster, { cid, ...details }, { signal }) => {
      const pin = await cluster.pinGet(cid, { signal })
      const [sized = pin] = await withDetails(cluster, [pin], details, signal)
      return line(SizedPin.toLine(sized))
    }
  }),
  clusterRoute({
    name: 'measureAll',
    method: 'POST',
    path: '/sizes',
    access: ACTIONS.measure,
    isExtension: true,
    summary: 'Measures the pins of unknown size that are sharded or stored on this peer',
    responses: [
      { status: 200, doc: 'A stream of the measured pins', type: SizedPin, form: 'lines' },
      { status: 204, doc: 'There is nothing to measure' }
    ],
    errors: { 500: FAILED, 504: 'Some content could not be read' },
    handle: ({ sizes }, _values, { signal }) => lines(mapStream(sizes.measure(undefined, { signal }), SizedPin.toLine))
  }),
  clusterRoute({
    name: 'measure',
    method: 'POST',
    path: '/sizes/{cid}',
    access: ACTIONS.measure,
    isExtension: true,
    summary: 'Measures a pin if its size is unknown. This peer downloads replicated content that it does not store',
    params: { cid: cidParameter },
    responses: [{ status: 200, doc: 'A stream with the pin', type: SizedPin, form: 'lines' }],
    errors: { 400: BAD_ARGUMENT, 404: NOT_PINNED, 500: FAILED, 504: 'Some content could not be read' },
    handle: ({ sizes }, { cid }, { signal }) => lines(mapStream(sizes.measure(cid, { signal }), SizedPin.toLine))
  })
]

async function withDetails(
  cluster: Cluster,
  pins: Pin[],
  details: { size: boolean; owners: boolean },
  signal: AbortSignal
): Promise<SizedPin[]> {
  const sized = details.size ? await cluster.sizes.attach(pins, { signal }) : pins
  const owners = details.owners ? await cluster.owners(pins.map(({ cid }) => cid)) : []
  return sized.map((pin, i) => (owners[i]?.length ? { ...pin, owners: owners[i] } : pin))
}
