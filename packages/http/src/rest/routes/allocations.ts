import { Pin } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core/peer'
import { line, lines } from '../../reply/reply.ts'
import type { Route } from '../../routing/route.ts'
import { PAGE_HEADERS, pageLines } from '../listing/page-lines.ts'
import { listSelected, readPage } from '../listing/page.ts'
import { selection } from '../listing/selection.ts'
import { pinLines, storedPinLines } from '../stored-pins.ts'
import { checkedPinOptions, cidParameter, pinTypeFilter } from '../parameters.ts'
import { BAD_ARGUMENT, clusterRoute, FAILED, NOT_PINNED } from '../route.ts'

/** Routes that list the pinset, without the status on the peers. */
export const allocationRoutes: readonly Route<Cluster>[] = [
  clusterRoute({
    name: 'allocations',
    method: 'GET',
    path: '/allocations',
    access: 'pins:read',
    summary: 'Lists the pinset',
    query: { types: pinTypeFilter, selected: selection },
    responses: [
      { status: 200, doc: 'A stream of pins', type: Pin, form: 'lines', headers: PAGE_HEADERS },
      { status: 204, doc: 'No pins match' }
    ],
    errors: { 400: BAD_ARGUMENT, 500: FAILED },
    handle: async (cluster, { types, selected }, { signal }) => {
      const options = { types, signal }
      if (selected === undefined) return lines(pinLines(cluster.state.listLines(options)))
      if (selected.limit === undefined) return lines(storedPinLines(listSelected(cluster, selected, options)))
      const { pins, next } = await readPage(cluster, selected, selected.limit, options)
      return pageLines(storedPinLines([pins]), next)
    }
  }),
  clusterRoute({
    name: 'allocation',
    method: 'GET',
    path: '/allocations/{cid}',
    access: 'pins:read',
    summary: 'Returns a pin with its options and allocations',
    params: { cid: cidParameter },
    query: { checked: checkedPinOptions },
    responses: [{ status: 200, doc: 'The pin', type: Pin }],
    errors: { 400: BAD_ARGUMENT, 404: NOT_PINNED, 500: FAILED },
    handle: async (cluster, { cid }, { signal }) => line(Pin.toLine(await cluster.pinGet(cid, { signal })))
  })
]
