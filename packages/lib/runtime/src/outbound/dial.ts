/**
 * @packageDocumentation
 *
 * Connects to a host name as curl does (Happy Eyeballs, RFC 8305). Node's `autoSelectFamily` closes each attempt when it
 * starts the next one. With a short delay, one lost packet then fails the connection, and with a long one, a dead address
 * slows every connection down.
 */
import type { LookupAddress } from 'node:dns'
import type { Socket } from 'node:net'
import { abortable } from '../concurrency/signals.ts'

/** Default time limit for a TCP connection, in milliseconds, as in the Go release. */
export const CONNECT_TIMEOUT = 30_000

/** Milliseconds after which the next address is tried too (RFC 8305, section 5). */
const ATTEMPT_DELAY = 250

/** Codes of an address that this machine has no route to. They say less than the error of any other address. */
const NO_ROUTE = new Set(['ENETUNREACH', 'EADDRNOTAVAIL', 'EAFNOSUPPORT'])

/** The host to connect to. */
export interface DialHost {
  /** A name, or an IP address without brackets. */
  readonly host: string
  /** The only IP version that the name may resolve to. @default both */
  readonly family?: 4 | 6 | undefined
  /** Addresses of the host in order of preference, if it is resolved already. */
  readonly addresses?: readonly string[] | undefined
}

/** The attempt to connect to one address. */
export interface Attempt {
  /** Aborts if another attempt has won, or with the signal of the caller. */
  readonly signal: AbortSignal
  /** Ends the race in favor of this attempt, before its further handshakes. Throws if it has lost already. */
  readonly onConnect: () => void
}

/**
 * Races the addresses of a host. The result or error of the first attempt that calls `onConnect` is final.
 *
 * @throws the error of the lookup, or of the most preferred address that has a route
 */
export async function raceAddresses<T>(
  target: DialHost,
  signal: AbortSignal | undefined,
  connect: (address: string, attempt: Attempt) => Promise<T>
): Promise<T> {
  const addresses = target.addresses ?? (await resolve(target, signal))
  const outcome = Promise.withResolvers<T>()
  const attempts: AbortController[] = []
  const errors: NodeJS.ErrnoException[] = []
  let running = 0
  let winner: AbortController | undefined
  let timer: NodeJS.Timeout | undefined

  const startNext = (): void => {
    clearTimeout(timer)
    const index = attempts.length
    const address = addresses[index]
    if (address === undefined || signal?.aborted === true) {
      if (running > 0) return
      outcome.reject(signal?.reason ?? errors.find(({ code = '' }) => !NO_ROUTE.has(code)) ?? errors[0])
      return
    }
    const own = new AbortController()
    attempts.push(own)
    running++
    if (attempts.length < addresses.length) timer = setTimeout(startNext, ATTEMPT_DELAY)
    const onConnect = (): void => {
      own.signal.throwIfAborted()
      winner = own
      clearTimeout(timer)
      for (const other of attempts) if (other !== own) other.abort()
    }
    Promise.try(connect, address, { signal: own.signal, onConnect }).then(outcome.resolve, (error: Error) => {
      running--
      errors[index] = error
      if (winner === own) outcome.reject(error)
      else if (winner === undefined) startNext()
    })
  }

  const abort = (): void => attempts.forEach((attempt) => attempt.abort(signal?.reason))
  signal?.addEventListener('abort', abort)
  try {
    startNext()
    return await outcome.promise
  } finally {
    signal?.removeEventListener('abort', abort)
  }
}

/** Opens a TCP connection. The signal has no effect on the connection once it is open. */
export function dial(target: DialHost & { readonly port: number }, signal?: AbortSignal): Promise<Socket> {
  return raceAddresses(target, signal, (host, attempt) =>
    opened(process.getBuiltinModule('node:net').connect({ host, port: target.port, noDelay: true }), 'connect', attempt)
  )
}

/** Waits until a new socket emits the event, and destroys it if it fails or the attempt is aborted before. */
export async function opened<S extends Socket>(
  socket: S,
  event: 'connect' | 'secureConnect',
  { signal, onConnect }: { readonly [Key in keyof Attempt]?: Attempt[Key] | undefined }
): Promise<S> {
  const ready = Promise.withResolvers<void>()
  const abort = (): void => ready.reject(signal?.reason)
  const closed = (): void => ready.reject(new Error('connection closed'))
  const connected = (): void => (signal?.aborted === true ? abort() : onConnect?.())
  signal?.addEventListener('abort', abort)
  socket.once('connect', connected).once(event, ready.resolve).once('error', ready.reject).once('close', closed)
  try {
    await ready.promise
    signal?.throwIfAborted()
    return socket
  } catch (error) {
    socket.destroy()
    throw error
  } finally {
    signal?.removeEventListener('abort', abort)
    socket.off('close', closed)
  }
}

/** Returns the addresses in the order of the system, but alternates between the IP versions. */
async function resolve({ host, family }: DialHost, signal: AbortSignal | undefined): Promise<string[]> {
  // The modules are loaded on demand, which shortens the start of ipfs-cluster-ctl.
  if (process.getBuiltinModule('node:net').isIP(host) !== 0) return [host]
  const lookup = Promise.withResolvers<LookupAddress[]>()
  // `net.connect` calls this function too, so a program that replaces it gets the same addresses from both.
  process
    .getBuiltinModule('node:dns')
    .lookup(host, { all: true, family: family ?? 0 }, (error, addresses) =>
      error ? lookup.reject(error) : lookup.resolve(addresses)
    )
  const found = await abortable(lookup.promise, { signal })
  const byFamily = [...Map.groupBy(found, (each) => each.family).values()]
  return [...new Set(found.flatMap((_, index) => byFamily.flatMap((list) => list[index]?.address ?? [])))]
}
