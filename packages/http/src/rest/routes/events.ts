import { ClusterError, getText } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import type { HttpRequest } from '../../routing/request.ts'
import type { Reply } from '../../reply/reply.ts'
import type { QueryGroup, Route } from '../../routing/route.ts'
import { EVENT_TYPES } from '../events/index.ts'
import type { EventFeed, EventType } from '../events/index.ts'
import { BAD_ARGUMENT, clusterRoute } from '../route.ts'
import * as schemas from '../openapi/schemas.ts'

const CONTENT_TYPE = 'text/event-stream'

const eventTypes: QueryGroup<ReadonlySet<EventType>> = {
  parameters: [
    {
      name: 'types',
      type: 'string',
      list: true,
      choices: EVENT_TYPES,
      doc: 'Event types to receive. By default, the stream includes all types'
    }
  ],
  read: (query) => {
    const names = getText(query, 'types').split(',')
    return new Set(names.filter((name) => name !== '').map(readType))
  }
}

const lastEventId: QueryGroup<string> = {
  parameters: [
    {
      name: 'last-event-id',
      type: 'string',
      empty: 'The client has received no event yet',
      doc: 'Resume the stream after the event with this ID. The `Last-Event-ID` header takes precedence'
    }
  ],
  read: (query) => getText(query, 'last-event-id')
}

/** Server-sent events. */
export function eventRoute(feed: EventFeed): Route<Cluster> {
  return clusterRoute({
    name: 'events',
    method: 'GET',
    path: '/events',
    access: 'pins:read',
    isExtension: true,
    summary: 'Streams server-sent events for pinset changes, local pin status changes, membership changes and alerts',
    query: { types: eventTypes, lastId: lastEventId },
    requestHeaders: { 'Last-Event-ID': 'ID of the last event that the client has received' },
    responses: [
      {
        status: 200,
        type: schemas.event,
        contentType: CONTENT_TYPE,
        doc: 'The event stream. A `reset` event means that the client missed events'
      }
    ],
    errors: { 400: BAD_ARGUMENT, 409: 'There are too many subscribers' },
    handle: ({ requests, events }, { types, lastId }, request) =>
      subscribe(requests === undefined ? feed : feed.ofUser(requests.owner, events), types, lastId, request)
  })
}

function subscribe(feed: EventFeed, types: ReadonlySet<EventType>, lastId: string, request: HttpRequest): Reply {
  const header = request.raw.headers['last-event-id']
  const options = {
    types,
    lastId: typeof header === 'string' ? header : lastId,
    signal: AbortSignal.any([request.signal, request.closing]),
    onTooSlow: () => request.abort(new Error('the client reads the events too slowly'))
  }
  return {
    kind: 'lines',
    status: 200,
    eager: true,
    resetOnError: true,
    ownContentType: true,
    contentType: CONTENT_TYPE,
    headers: ['Cache-Control', 'no-cache', 'X-Accel-Buffering', 'no'],
    lines: feed.subscribe(options)
  }
}

function readType(name: string): EventType {
  const type = EVENT_TYPES.find((each) => each === name)
  if (type === undefined) throw new ClusterError('ERR_BAD_REQUEST', `parameter types: unknown event type ${name}`)
  return type
}
