import {
  Alert,
  AliasEvent,
  CheckEvent,
  CodedPinEvent,
  PeerEvent,
  Pin,
  PinDeleteEvent,
  PinResultEvent,
  PinStatusEvent
} from '@ipfs-cluster/api'
import type { ClusterEvents } from '@ipfs-cluster/core'
import type { ErasureEvents } from '@ipfs-cluster/core/internal-do-not-import/content/shards'

/** Events by type. */
export interface FeedEvents extends Pick<
  ClusterEvents,
  | 'pin:put'
  | 'pin:delete'
  | 'pin:status'
  | 'pin:complete'
  | 'pin:failed'
  | 'check:changed'
  | 'alias:changed'
  | 'alert'
  | keyof ErasureEvents
> {
  /** The first metric of a peer arrived. */
  'peer:joined': PeerEvent
  /** The metrics of a peer expired. */
  'peer:left': PeerEvent
}

export type EventType = keyof FeedEvents

/** Encoders by type; each returns JSON on one line. */
const ENCODERS: { readonly [T in EventType]: (event: FeedEvents[T]) => string } = {
  'pin:put': ({ pin }) => Pin.toText(pin),
  'pin:delete': PinDeleteEvent.toText,
  'pin:status': PinStatusEvent.toText,
  'pin:complete': PinResultEvent.toText,
  'pin:failed': PinResultEvent.toText,
  'check:changed': CheckEvent.toText,
  'peer:joined': PeerEvent.toText,
  'peer:left': PeerEvent.toText,
  'alias:changed': AliasEvent.toText,
  alert: Alert.toText,
  'erasure:critical': CodedPinEvent.toText,
  'erasure:healthy': CodedPinEvent.toText
}

export const EVENT_TYPES: readonly EventType[] = Object.keys(ENCODERS) as EventType[]

/** Event in the buffer. It is encoded when it is first sent, and all subscribers share the text. */
export class FeedEvent {
  readonly type: EventType
  #text: string | undefined
  readonly #encode: () => string

  private constructor(type: EventType, encode: () => string) {
    this.type = type
    this.#encode = encode
  }

  static of<T extends EventType>(type: T, event: FeedEvents[T]): FeedEvent {
    return new FeedEvent(type, () => ENCODERS[type](event))
  }

  get text(): string {
    return (this.#text ??= this.#encode())
  }
}
