import { alertToJSON, cidToText, encodePinLine, stringify } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import type { ClusterEvents } from '@ipfs-cluster/core/peer'
import type { CodedItemChange, ErasureEvents } from '@ipfs-cluster/core/shards'

/** Events by type. */
export interface FeedEvents extends Pick<
  ClusterEvents,
  'pin:put' | 'pin:delete' | 'pin:status' | 'alert' | keyof ErasureEvents
> {
  /** The first metric of a peer arrived. */
  'peer:joined': { peer: PeerId; peername: string }
  /** The metrics of a peer expired. */
  'peer:left': { peer: PeerId; peername: string }
}

export type EventType = keyof FeedEvents

/** Encoders by type; each returns JSON on one line. */
const ENCODERS: { readonly [T in EventType]: (event: FeedEvents[T]) => string } = {
  'pin:put': ({ pin }) => encodePinLine(pin).trimEnd(),
  'pin:delete': ({ cid }) => stringify({ cid: cidToText(cid) }),
  'pin:status': ({ cid, status, error, attemptCount }) =>
    stringify({ cid: cidToText(cid), status, error, attempt_count: attemptCount }),
  'peer:joined': ({ peer, peername }) => stringify({ peer, peername }),
  'peer:left': ({ peer, peername }) => stringify({ peer, peername }),
  alert: (alert) => stringify(alertToJSON(alert)),
  'erasure:critical': codedItemText,
  'erasure:whole': codedItemText
}

function codedItemText({ cid, margin, state }: CodedItemChange): string {
  return stringify({ cid: cidToText(cid), margin, state })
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
