import type { ConnectionEncrypter, SecuredConnection } from '@libp2p/interface'
import type { TLSComponents } from '@libp2p/tls'

/** Protocol ID of TLS. */
const PROTOCOL = '/tls/1.0.0'

/**
 * TLS whose large library is loaded for the first connection that uses it. List it after Noise to load it only for peers
 * without Noise, or before to prefer it: OpenSSL is faster on large transfers.
 */
export function lazyTls(): (components: TLSComponents) => ConnectionEncrypter {
  return (components) => {
    let loading: Promise<ConnectionEncrypter> | undefined
    const load = (): Promise<ConnectionEncrypter> =>
      (loading ??= import('@libp2p/tls').then(({ tls }) => tls()(components)))
    return {
      protocol: PROTOCOL,
      secureInbound: async (connection, options) => joinWrites(await (await load()).secureInbound(connection, options)),
      secureOutbound: async (connection, options) =>
        joinWrites(await (await load()).secureOutbound(connection, options))
    }
  }
}

/**
 * Joins the buffers of each write, such as the header and the data of a frame. The library encrypts and sends them one
 * by one, which costs a system call and a turn of the event loop for each.
 */
function joinWrites<T extends SecuredConnection>(secured: T): T {
  const { connection } = secured
  const send = connection.send.bind(connection)
  connection.send = (data) => send(data.subarray())
  return secured
}
