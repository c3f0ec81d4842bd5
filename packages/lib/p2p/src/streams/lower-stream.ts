import type { MessageStream } from '@libp2p/interface'
import type { AbstractMessageStream } from '@libp2p/utils'

/** Passes back-pressure and the end of a stream on to the stream that is layered on top of it. */
export function followLowerStream(upper: AbstractMessageStream, lower: MessageStream): void {
  // A `drain` event only says that the lower stream can send some of its backlog. If the upper stream added its own
  // buffer each time, that backlog would grow without a limit.
  lower.addEventListener('drain', () => {
    if (lower.writeBufferLength === 0) upper.onMuxerDrain()
  })
  lower.addEventListener('idle', () => {
    if (upper.writableNeedsDrain) upper.onMuxerDrain()
  })
  lower.addEventListener('close', ({ error, local }) => {
    if (error === undefined) upper.onTransportClosed()
    else if (local === true) upper.abort(error)
    else upper.onRemoteReset()
  })
}
