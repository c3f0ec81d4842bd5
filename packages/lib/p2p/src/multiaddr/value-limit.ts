import { CODE_CERTHASH, CODE_P2P, registry } from '@multiformats/multiaddr'

/** Maximum bytes or characters of a peer ID or a certificate hash; several times the longest real one. */
const MAX_VALUE = 256

let isLimited = false

/**
 * Makes `@multiformats/multiaddr` reject long peer IDs and certificate hashes in this process, also inside of libp2p.
 * Base58 takes quadratic time, so one address from another peer could block the event loop for minutes
 * (docs/upstream/README.md). Call it before any address from outside is decoded.
 */
export function limitMultiaddrValues(): void {
  if (isLimited) return
  isLimited = true
  for (const code of [CODE_P2P, CODE_CERTHASH]) {
    const codec = registry.getProtocol(code)
    const bytesToValue = codec.bytesToValue?.bind(codec)
    const valueToBytes = codec.valueToBytes?.bind(codec)
    const check = <T extends { length: number }>(value: T): T => {
      if (value.length > MAX_VALUE) throw new RangeError(`the value of /${codec.name} is too long`)
      return value
    }
    registry.addProtocol({
      ...codec,
      ...(bytesToValue && { bytesToValue: (bytes: Uint8Array) => bytesToValue(check(bytes)) }),
      ...(valueToBytes && { valueToBytes: (value: string) => valueToBytes(check(value)) })
    })
  }
}
