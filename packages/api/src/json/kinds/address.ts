import { goQuote } from '../../go-values.ts'
import { parsePeerId } from '../../identifiers/peer-id.ts'
import type { Multiaddr, PeerId } from '../../identifiers/peer.ts'
import { identity, parsed } from '../codec.ts'
import type { JsonCodec } from '../codec.ts'

/** Empty text is accepted: the Go release writes it for an unknown peer. */
export const peerId: JsonCodec<PeerId> = parsed<PeerId>('a peer ID', '', identity, (text) =>
  text === '' ? '' : parsePeerId(text)
)

// Only the start is checked: an address with a protocol newer than this release must not break a listing.
export const multiaddr: JsonCodec<Multiaddr> = parsed<Multiaddr>('a multiaddress', '', identity, (text) => {
  if (text.startsWith('/')) return text
  throw new SyntaxError(`failed to parse multiaddr ${goQuote(text)}: must begin with /`)
})
