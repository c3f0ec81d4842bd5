import { SizedPin } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core/peer'
import { line, lines } from '../../reply/reply.ts'
import { flag } from '../../routing/route.ts'
import type { Route } from '../../routing/route.ts'
import { PAGE_HEADERS, pageLines } from '../listing/page-lines.ts'
import { listSelected, readPage } from '../listing/page.ts'
import { selection, viewFor } from '../listing/selection.ts'
import { pinLines, sizedPinLines, storedPinLines } from '../stored-pins.ts'
import { checkedPinOptions, cidParameter, pinTypeFilter } from '../parameters.ts'
import { BAD_ARGUMENT, clusterRoute, FAILED, NOT_PINNED } from '../route.ts'
import { mapStream } from '../streams.ts'

const sizeFlag = flag('size', 'Include the size of each pin, if it is known')

/** Routes that list the pinset, without the status on the peers. */
export const allocationRoutes: readonly Route<Cluster>[] = [
  clusterRoute({
    name: 'allocations',
    method: 'GET',
    path: '/allocations',
    access: 'pins:read',
    summary: 'Lists the pinset',
    query: { types: pinTypeFilter, selected: selection, size: sizeFlag },
    responses: [
      { status: 200, doc: 'A stream of pins', type: SizedPin, form: 'lines', headers: PAGE_HEADERS },
      { status: 204, doc: 'No pins match' }
    ],
    errors: { 400: BAD_ARGUMENT, 500: FAILED },
    handle: async (shared, { types, selected, size }, { signal }) => {
      const cluster = viewFor(shared, selected)
      const options = { types, signal }
      const { state, sizes } = cluster
      const encode: typeof storedPinLines = size ? (batches) => sizedPinLines(batches, sizes) : storedPinLines
      if (selected === undefined)
        return lines(size ? encode(state.listStored(options)) : pinLines(state.listLines(options)))
      if (selected.limit === undefined) return lines(encode(listSelected(cluster, selected, options)))
      const { pins, next } = await readPage(cluster, selected, selected.limit, options)
      return pageLines(encode([pins]), next)
    }
  }),
  clusterRoute({
    name: 'allocation',
    method: 'GET',
    path: '/allocations/{cid}',
    access: 'pins:read',
    summary: 'Returns a pin with its options and allocations',
    params: { cid: cidParameter },
    query: { checked: checkedPinOptions, size: sizeFlag },
    responses: [{ status: 200, doc: 'The pin', type: SizedPin }],
    errors: { 400: BAD_ARGUMENT, 404: NOT_PINNED, 500: FAILED },
    handle: async (cluster, { cid, size }, { signal }) => {
      const pin = await cluster.pinGet(cid, { signal })
      const [sized = pin] = size ? await cluster.sizes.attach([pin], { signal }) : []
      return line(SizedPin.toLine(sized))
    }
  }),
  clusterRoute({
    name: 'measureAll',
    method: 'POST',
    path: '/sizes',
    access: 'cluster:write',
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
    access: 'cluster:write',
    isExtension: true,
    summary: 'Measures a pin if its size is unknown. This peer downloads replicated content that it does not store',
    params: { cid: cidParameter },
    responses: [{ status: 200, doc: 'A stream with the pin', type: SizedPin, form: 'lines' }],
    errors: { 400: BAD_ARGUMENT, 404: NOT_PINNED, 500: FAILED, 504: 'Some content could not be read' },
    handle: ({ sizes }, { cid }, { signal }) => lines(mapStream(sizes.measure(cid, { signal }), SizedPin.toLine))
  })
]
