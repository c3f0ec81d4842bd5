import type { MessageStream } from '@libp2p/interface'
import type { AbstractMessageStream } from '@libp2p/utils'

/** Passes back-pressure and the end of a stream on to the stream that is layered on top of it. */
export function followLowerStream(upper: AbstractMessageStream, lower: MessageStream): void {
  lower.addEventListener('drain', () => upper.onMuxerDrain())
  lower.addEventListener('close', ({ error, local }) => {
    if (error === undefined) upper.onTransportClosed()
    else if (local === true) upper.abort(error)
    else upper.onRemoteReset()
  })
}
