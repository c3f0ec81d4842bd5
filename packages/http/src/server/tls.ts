import { createPrivateKey, X509Certificate } from 'node:crypto'
import type { Socket } from 'node:net'
import { createSecureContext } from 'node:tls'
import { ClusterError } from '@ipfs-cluster/api'
import type { ServedCertificate } from '@ipfs-cluster/core'
import { messageOf, readUserText, RepeatingTask } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import { refuseConnection } from '../reply/linger.ts'

/** TLS certificate and private key in PEM. */
export interface TlsFiles {
  readonly cert: Buffer
  readonly key: Buffer
}

/** Milliseconds between two reads of the files. */
const RELOAD_INTERVAL = 1000

/** First byte of a TLS handshake record. */
const HANDSHAKE = 0x16

const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g

const NOT_TLS = 'HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n'

/**
 * Reads and checks a certificate and its private key.
 *
 * @throws ClusterError `ERR_TLS_FILES` if a file is unreadable or invalid
 */
export async function readTlsFiles(certFile: string, keyFile: string): Promise<TlsFiles> {
  try {
    return checked(await readPair(certFile, keyFile))
  } catch (cause) {
    throw new ClusterError('ERR_TLS_FILES', `error loading TLS certificate/key: ${messageOf(cause)}`, { cause })
  }
}

export interface TlsReloaderInit {
  readonly certFile: string
  readonly keyFile: string
  /** Content that is being served. */
  readonly current: TlsFiles
  readonly log: Logger
  /** Milliseconds between two reads of the files. @default 1000 */
  readonly interval?: number
  /** Receives a new pair that is valid. */
  onChange(files: TlsFiles): void
  /** Receives the certificate that is being served after each read of the files. */
  onRead?: ((certificate: ServedCertificate) => void) | undefined
}

/**
 * Creates a task that reloads a certificate and its key when their content changes. It polls, because file system
 * events miss swapped symbolic links, as in Kubernetes volumes, and network file systems. An invalid pair is logged
 * once.
 */
export function tlsReloader(init: TlsReloaderInit): RepeatingTask {
  const { certFile, keyFile, log, interval = RELOAD_INTERVAL } = init
  let { current } = init
  let previous = current
  let validity = validityOf(current)
  init.onRead?.(validity)
  const reload = async (): Promise<void> => {
    const files = await readPair(certFile, keyFile)
    // Two consecutive reads must match, because a partially written chain may be valid.
    const isSettled = isSame(files, previous)
    previous = files
    if (!isSettled) return
    if (!isSame(files, current)) {
      const renewed = validityOf(checked(files))
      if (isValidNow(validity) && !isValidNow(renewed))
        throw new Error('the new certificate is expired or not valid yet')
      init.onChange(files)
      current = files
      validity = renewed
      log.info(`reloaded the TLS certificate ${certFile}; it expires on ${new X509Certificate(files.cert).validTo}`)
    }
    init.onRead?.(validity)
  }
  return new RepeatingTask({
    name: 'tls-reload',
    interval,
    delay: interval,
    run: () =>
      reload().catch((err: unknown) => {
        init.onRead?.({ ...validity, error: messageOf(err) })
        throw err
      }),
    onError: (err) =>
      log.warn(
        `cannot reload the TLS certificate: ${messageOf(err)}. Serving the previous one until ${certFile} and ${keyFile} are a valid pair`
      )
  })
}

async function readPair(certFile: string, keyFile: string): Promise<TlsFiles> {
  return { cert: Buffer.from(await readUserText(certFile)), key: Buffer.from(await readUserText(keyFile)) }
}

function checked(files: TlsFiles): TlsFiles {
  createSecureContext(files)
  // OpenSSL accepts a key whose algorithm differs from the certificate's, and then fails every handshake.
  if (new X509Certificate(files.cert).checkPrivateKey(createPrivateKey(files.key))) return files
  throw new Error('the private key does not match the certificate')
}

/** Returns the validity period of the certificate in the chain that expires first. */
function validityOf({ cert }: TlsFiles): ServedCertificate {
  const chain = (cert.toString().match(PEM_CERTIFICATE) ?? [cert]).map((pem) => new X509Certificate(pem))
  const first = chain.reduce((a, b) => (b.validToDate < a.validToDate ? b : a))
  return { notBefore: first.validFromDate.getTime(), notAfter: first.validToDate.getTime() }
}

function isValidNow({ notBefore, notAfter }: ServedCertificate): boolean {
  return notBefore <= Date.now() && Date.now() < notAfter
}

function isSame(a: TlsFiles, b: TlsFiles): boolean {
  return a.cert.equals(b.cert) && a.key.equals(b.key)
}

/**
 * Passes a connection on if its first byte starts a TLS handshake. Responds to any other connection in plain HTTP that
 * this port requires HTTPS.
 *
 * @param timeout - milliseconds to wait for that byte
 */
export function acceptTls(socket: Socket, timeout: number, onTls: (socket: Socket) => void): void {
  const drop = (): void => void socket.destroy()
  const inspect = (): void => {
    const first = socket.read() as Buffer | null
    if (first === null) return
    socket.off('readable', inspect).off('error', drop).off('end', drop).off('timeout', drop).setTimeout(0)
    if (first[0] !== HANDSHAKE) {
      refuseConnection(socket.on('error', drop), NOT_TLS)
      return
    }
    socket.unshift(first)
    onTls(socket)
  }
  socket.setTimeout(timeout)
  socket.on('timeout', drop).on('error', drop).on('end', drop).on('readable', inspect)
}
