import { createParser } from 'eventsource-parser'
import { TransportError } from '../errors.ts'

/** A server-sent event. */
export interface ServerSentEvent {
  /** ID of this event, or else the most recent ID in the stream. */
  readonly id: string
  readonly event: string
  readonly data: string
}

/** Longest event, in UTF-16 units. */
const MAX_EVENT = 16 * 1024 * 1024

/**
 * Parses a `text/event-stream`. Buffers one chunk and one incomplete event.
 *
 * @throws TransportError `ERR_BAD_RESPONSE` if an event is too long
 */
export async function* parseEvents(body: AsyncIterable<Uint8Array>): AsyncGenerator<ServerSentEvent, void, void> {
  const decoder = new TextDecoder()
  const events: ServerSentEvent[] = []
  let lastId = ''
  const parser = createParser({
    maxBufferSize: MAX_EVENT,
    onEvent: ({ id = lastId, event = 'message', data }) => {
      lastId = id
      events.push({ id, event, data })
    },
    onError: ({ type }) => {
      if (type !== 'max-buffer-size-exceeded') return
      throw new TransportError('ERR_BAD_RESPONSE', `an event is longer than ${MAX_EVENT} characters`, {
        answered: true
      })
    }
  })
  for await (const chunk of body) {
    parser.feed(decoder.decode(chunk, { stream: true }))
    yield* events.splice(0)
  }
}
