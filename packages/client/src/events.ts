import {
  Alert,
  AliasEvent,
  CheckEvent,
  CodedPinEvent,
  parseJSON,
  PeerEvent,
  Pin,
  PinDeleteEvent,
  PinResultEvent,
  PinStatusEvent,
  ResetEvent
} from '@ipfs-cluster/api'
import type { JsonValue } from '@ipfs-cluster/api'
import type { AbortOptions } from './abort-options.ts'
import { parseEvents } from './stream/sse.ts'
import type { ServerSentEvent } from './stream/sse.ts'

/** Events with their data. */
export interface EventData {
  /** A pin was added to the pinset, or changed. */
  'pin:put': { pin: Pin }
  /** A pin was removed from the pinset. */
  'pin:delete': PinDeleteEvent
  /** The status of a pin on the contacted peer has changed. */
  'pin:status': PinStatusEvent
  /** The IPFS nodes store the minimum number of replicas of a new pin. Listening makes the peer poll new pins. */
  'pin:complete': PinResultEvent
  /** Errors keep a new pin below its minimum number of replicas. The pin can still complete. */
  'pin:failed': PinResultEvent
  /** A health check of the cluster or of the contacted peer has changed its state. */
  'check:changed': CheckEvent
  'peer:joined': PeerEvent
  'peer:left': PeerEvent
  /** The current version of an alias has changed. */
  'alias:changed': AliasEvent
  alert: { alert: Alert }
  /** An erasure-coded pin has lost its last redundant shard. */
  'erasure:critical': CodedPinEvent
  /** A pin that was reported by `erasure:critical` has regained all of its shards. */
  'erasure:healthy': CodedPinEvent
  /** Events were missed: reload whatever state you keep. */
  reset: ResetEvent
}

export type EventName = keyof EventData

/** An event of a peer. */
export type ClusterEvent = {
  [T in EventName]: EventData[T] & {
    readonly type: T
    /** The event ID. Pass it as `lastEventId` to continue after this event. */
    readonly id: string
  }
}[EventName]

/** Options of {@link ClusterClient.events}. */
export interface EventsOptions extends AbortOptions {
  /** Types of events to receive, besides `reset`. @default all */
  readonly types?: readonly Exclude<EventName, 'reset'>[]
  /** ID of the last event that was received. Events since then are sent first. */
  readonly lastEventId?: string
  /** Called when the subscription is active: no later event is missed. */
  readonly onOpen?: () => void
}

const READERS: { readonly [T in EventName]: (data: JsonValue) => EventData[T] } = {
  'pin:put': (data) => ({ pin: Pin.fromJSON(data) }),
  'pin:delete': PinDeleteEvent.fromJSON,
  'pin:status': PinStatusEvent.fromJSON,
  'pin:complete': PinResultEvent.fromJSON,
  'pin:failed': PinResultEvent.fromJSON,
  'check:changed': CheckEvent.fromJSON,
  'peer:joined': PeerEvent.fromJSON,
  'peer:left': PeerEvent.fromJSON,
  'alias:changed': AliasEvent.fromJSON,
  alert: (data) => ({ alert: Alert.fromJSON(data) }),
  'erasure:critical': CodedPinEvent.fromJSON,
  'erasure:healthy': CodedPinEvent.fromJSON,
  reset: ResetEvent.fromJSON
}

/** Decodes the events of a response. Skips unknown event types. */
export async function* readEvents(body: AsyncIterable<Uint8Array>): AsyncGenerator<ClusterEvent, void, void> {
  for await (const event of parseEvents(body)) if (isKnown(event)) yield readEvent(event)
}

function isKnown(event: ServerSentEvent): event is ServerSentEvent & { event: EventName } {
  return Object.hasOwn(READERS, event.event)
}

function readEvent({ id, event, data }: ServerSentEvent & { event: EventName }): ClusterEvent {
  return { type: event, id, ...READERS[event](parseJSON(data)) } as ClusterEvent
}
