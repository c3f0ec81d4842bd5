import type { Socket } from 'node:net'
import type * as Tls from 'node:tls'
import { opened, raceAddresses } from '@ipfs-cluster/runtime/dial'
import type { Attempt } from '@ipfs-cluster/runtime/dial'
import { portOrDefault } from '../../endpoint.ts'
import type { Endpoint } from '../../endpoint.ts'

/** Verification of the server's certificate. */
export interface TlsTrust {
  /**
   * Trusted authorities in PEM. @default the authorities of the runtime, the system store, `SSL_CERT_FILE` and
   * `SSL_CERT_DIR`
   */
  readonly ca?: string
  /** Authorities in PEM that are trusted in addition to the default ones. Ignored with `ca`. */
  readonly extraCa?: string
  /** Set to false to accept any certificate. @default true */
  readonly rejectUnauthorized?: boolean
}

/** Opens a connection with `node:net`, or `node:tls` for HTTPS. */
export async function connect(endpoint: Endpoint, trust: TlsTrust, signal: AbortSignal | undefined): Promise<Socket> {
  // The network modules are loaded on demand, because they take much of the start-up time of a short-lived program.
  const tls = endpoint.scheme === 'https' ? await import('node:tls') : undefined
  const open = (target: Target, attempt: Partial<Attempt>): Promise<Socket> => {
    if (tls === undefined) return opened(process.getBuiltinModule('node:net').connect(target), 'connect', attempt)
    const socket = tls.connect({ ...target, ...serverName(endpoint), ...verification(tls, trust) })
    return opened(socket, 'secureConnect', attempt)
  }
  const { unixPath: path, host, isName } = endpoint
  const port = portOrDefault(endpoint)
  signal?.throwIfAborted()
  const socket = isName
    ? await raceAddresses(endpoint, signal, (address, attempt) => open({ host: address, port }, attempt))
    : await open(path === undefined ? { host, port } : { path }, { signal })
  // With Nagle's algorithm, the body of a request would wait a round trip for the acknowledgment of its head.
  return socket.setNoDelay()
}

/** Starts TLS on a tunnel through a proxy. */
export async function secure(
  tunnel: Socket,
  endpoint: Endpoint,
  trust: TlsTrust,
  signal: AbortSignal | undefined
): Promise<Socket> {
  const tls = await import('node:tls')
  signal?.throwIfAborted()
  const socket = tls.connect({
    socket: tunnel,
    host: endpoint.host,
    ...serverName(endpoint),
    ...verification(tls, trust)
  })
  return opened(socket, 'secureConnect', { signal })
}

/** Caches TLS contexts, because parsing the system store for each connection is too slow. */
const contexts = new WeakMap<TlsTrust, Tls.SecureContext>()

/** Converts the trust settings to options for `tls.connect`. */
export function verification(tls: typeof Tls, trust: TlsTrust): Tls.ConnectionOptions {
  const { extraCa = '', ...options } = trust
  if (options.ca !== undefined || options.rejectUnauthorized === false) return options
  let secureContext = contexts.get(trust)
  if (secureContext === undefined) {
    const all = [...tls.getCACertificates('default'), ...tls.getCACertificates('system'), extraCa]
    secureContext = tls.createSecureContext({ ca: [...new Set(all.filter((pem) => pem.includes('-----BEGIN')))] })
    contexts.set(trust, secureContext)
  }
  return { ...options, secureContext }
}

function serverName({ isName, host }: Endpoint): { servername?: string } {
  return isName ? { servername: host } : {}
}

type Target = { path: string } | { host: string; port: number }
