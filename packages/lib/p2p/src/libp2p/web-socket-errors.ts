import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { transportSymbol } from '@libp2p/interface'
import type { Transport } from '@libp2p/interface'
import { messageOf } from '@ipfs-cluster/runtime'

const CHANNEL = 'undici:client:connectError'

interface ConnectError {
  connectParams: { hostname: string; port: string; protocol: string }
  error: Error
}

/**
 * Makes failed dials of `@libp2p/websockets` throw an error with the cause, such as an untrusted certificate. The
 * library wraps the `ErrorEvent` of the WebSocket, which lacks the cause; Node publishes the cause on a diagnostics
 * channel.
 */
export function withWebSocketErrors<Components>(
  create: (components: Components) => Transport
): (components: Components) => Transport {
  return (components) => {
    const transport = create(components)
    return {
      [transportSymbol]: true,
      [Symbol.toStringTag]: transport[Symbol.toStringTag],
      dial: (address, options) => dial(transport, address, options),
      dialFilter: (addresses) => transport.dialFilter(addresses),
      listenFilter: (addresses) => transport.listenFilter(addresses),
      createListener: (options) => transport.createListener(options)
    }
  }
}

async function dial(
  transport: Transport,
  ...[address, options]: Parameters<Transport['dial']>
): ReturnType<Transport['dial']> {
  const values = new Set(address.getComponents().map(({ value }) => value?.toLowerCase()))
  let reason = 'the server did not accept the upgrade'
  const record = (message: unknown): void => {
    const {
      connectParams: { hostname, port, protocol },
      error
    } = message as ConnectError
    const isOurs =
      values.has(hostname.replace(/^\[|\]$/g, '')) && values.has(port || (protocol === 'https:' ? '443' : '80'))
    if (isOurs) reason = messageOf(error)
  }
  subscribe(CHANNEL, record)
  try {
    return await transport.dial(address, options)
  } catch (cause) {
    const event = (cause as Error | undefined)?.cause as Partial<Event> | undefined
    if (event?.type !== 'error') throw cause
    throw new Error(`WebSocket connection failed: ${reason}`, { cause })
  } finally {
    unsubscribe(CHANNEL, record)
  }
}
