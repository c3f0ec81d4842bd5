import { controlWarning, isLoopback, TOKEN_PREFIX } from '@ipfs-cluster/api'
import {
  authority,
  clusterClient,
  failover,
  hostAddress,
  isPeerAddress,
  originOf,
  parseEndpoint
} from '@ipfs-cluster/client'
import type { BasicAuth, BearerAuth, ClusterClient, Endpoint, Transport } from '@ipfs-cluster/client'
import type { TlsTrust } from '@ipfs-cluster/client/socket'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { CommandContext, Io, TextSink } from '@ipfs-cluster/cli-kit'
import { readUserText } from '@ipfs-cluster/runtime'
import { debugLog } from '../debug.ts'
import type { DebugLog } from '../debug.ts'
import { DEFAULT_HOST } from '../globals.ts'
import type { Globals } from '../globals.ts'
import { SavedLogin } from './logins.ts'
import { openTransport, proxyServerFor } from './proxy.ts'
import { ENCODINGS } from '../output/form.ts'
import type { Encoding } from '../output/form.ts'
import { SavedContexts } from './contexts.ts'
import type { SavedContext } from './contexts.ts'
import { findFormerSocket, findLocalSocket } from './local-socket.ts'

/** The variables of the global options. */
const VARIABLES = ['CLUSTER_CONTEXT', 'CLUSTER_CREDENTIALS', 'CLUSTER_TOKEN', 'CLUSTER_KEY_FILE']

/** Address of a peer: an HTTP endpoint or a libp2p address. */
export type Host = Endpoint | PeerHost

interface PeerHost {
  readonly address: string
}

/** Settings from the global options. */
export interface Settings {
  readonly encoding: Encoding
  readonly hosts: readonly Host[]
  /** Cluster secret, for libp2p hosts. */
  readonly secret: Uint8Array | undefined
  readonly auth: BasicAuth | BearerAuth | undefined
  /** Milliseconds; 0: no limit. */
  readonly timeout: number
  readonly rejectUnauthorized: boolean
  /** True if TLS is used only because there are credentials. */
  readonly impliesHttps: boolean
  /** Additional certificates to trust, in PEM. */
  readonly ca: string | undefined
  /** True if the host is the socket of a peer on this machine, which the user has not named. */
  readonly isLocalSocket: boolean
  /** The name of the context in use, if any. */
  readonly context?: string
}

const SECRET_BYTES = 32
/** Matches the scheme of a URL, or a final `/http` or `/https` in a multiaddress. */
const SCHEME = /^https?:\/\/|\/https?$/i
/** A token from `POST /token`, as in the Go release. */
const JWT = /^[\w-]+\.[\w-]+\.[\w-]+$/
const IMPLIED_HTTPS = 'SSL automatically enabled with basic auth credentials. Set "force-http" to disable'

/**
 * Selects the hosts and the credentials. The first of these applies: `--host`, a context, a saved default, the local
 * socket, the default address.
 *
 * @throws ExitError for an invalid value or an unknown context
 */
export async function readSettings(context: CommandContext<Globals>): Promise<Settings> {
  const { globals, given } = context
  for (const name of VARIABLES) {
    const warning = controlWarning(name, context.env[name])
    if (warning !== undefined) context.stderr.write(`warning: ${warning}\n`)
  }
  // An explicit --host disables an implicit context, whose token must not reach a host of another cluster.
  if (globals.context !== '' && (given.has('context') || !given.has('host')))
    return settingsFor(await new SavedContexts(context).get(globals.context), context)
  // Like the token of a context, a saved one yields to a password on the command line.
  const hasSavedToken = !given.has('token') && context.env.CLUSTER_TOKEN === undefined
  const settings = parseSettings(hasSavedToken && given.has('basic-auth') ? { ...globals, token: '' } : globals)
  const { auth, hosts } = settings
  const isDefault = !given.has('host') && globals.host === DEFAULT_HOST && !globals.https
  // Credentials without a user, as from "$USER:$PASSWORD", count as none in the Go release. They make no administrator.
  if (auth === undefined && globals['basic-auth'] !== '') return settings
  // The local socket verifies the tokens of users, but would ignore other credentials, even wrong ones, so it is not
  // used with those.
  if (!isDefault || (auth !== undefined && (!('token' in auth) || JWT.test(auth.token)))) return settings
  // While the own peer is down, another cluster or account can have the default port, and must not get the content.
  const socket = (await findLocalSocket(context)) ?? (auth === undefined ? findFormerSocket(context) : undefined)
  if (socket === undefined || (auth === undefined && (await new SavedLogin(context, hosts).read()))) return settings
  if (auth !== undefined && !auth.token.startsWith(TOKEN_PREFIX)) {
    throw new ExitError(`error : the token is malformed: the token of a user starts with ${TOKEN_PREFIX}`, 1, {
      hints: ['Check --token and CLUSTER_TOKEN.']
    })
  }
  return { ...settings, hosts: [socket], impliesHttps: false, isLocalSocket: true }
}

/** Flags and environment variables override a context. Saved defaults do not, since they belong to another cluster. */
function settingsFor(saved: SavedContext, { globals, given, env }: CommandContext<Globals>): Settings {
  const explicit = (name: 'token' | 'basic-auth', variable: string): string =>
    given.has(name) || env[variable] !== undefined ? globals[name] : ''
  const basic = explicit('basic-auth', 'CLUSTER_CREDENTIALS')
  const token = explicit('token', 'CLUSTER_TOKEN') || (given.has('basic-auth') ? '' : (saved.token ?? ''))
  const host = given.has('host') ? globals.host : saved.host
  const hasScheme = host.split(',').every((each) => SCHEME.test(each))
  const https = (given.has('https') && globals.https) || (!hasScheme && saved.ca !== undefined)
  const forceHttp = hasScheme || (given.has('force-http') && globals['force-http'])
  const options = { ...globals, host, token, 'basic-auth': basic, https, 'force-http': forceHttp }
  return { ...parseSettings(options), ca: saved.ca, context: globals.context }
}

/**
 * Parses the global options, without contexts.
 *
 * @throws ExitError for an invalid value
 */
export function parseSettings(globals: CommandContext<Globals>['globals']): Settings {
  const secret = parseSecret(globals.secret)
  const basic = parseCredentials(globals['basic-auth'])
  const auth = parseToken(globals.token) ?? basic
  // This check precedes the parsing, whose error for a malformed address would quote the password.
  if (/(^|,)[^/,]*(:\/\/.*)?@/.test(globals.host)) {
    throw new ExitError('error : --host does not accept credentials; use --basic-auth')
  }
  const encoding = parseEncoding(globals.encoding)
  const parseHosts = (tls: boolean): Host[] =>
    globals.host.split(',').map((host) => parseHost(hostAddress(host), tls, secret))
  // With a password, the Go release uses TLS even on this machine.
  const needsTls = basic !== undefined || (auth !== undefined && !parseHosts(false).every(isLocalHost))
  const impliesHttps = needsTls && !globals.https && !globals['force-http']
  return {
    encoding,
    hosts: parseHosts(globals.https || impliesHttps),
    secret: secret === '' ? undefined : Buffer.from(secret, 'hex'),
    auth,
    impliesHttps,
    ca: undefined,
    isLocalSocket: false,
    timeout: Math.max(0, globals.timeout) * 1000,
    rejectUnauthorized: !globals['no-check-certificate']
  }
}

/** Creates a client for the settings. Resolves host names, but does not connect yet. */
export async function openClient(settings: Settings, context: CommandContext<Globals>): Promise<ClusterClient> {
  const { timeout, hosts } = settings
  const auth = settings.auth ?? (await new SavedLogin(context, hosts).read())
  if (hosts.some(isPeerHost)) await switchToNodeIfNeeded(context)
  const log = debugLog(context.globals.debug ? context.stderr : undefined)
  log('debug level enabled')
  if (settings.impliesHttps) log(IMPLIED_HTTPS, 'WARN')
  const authorities = settings.ca === undefined ? await trustedAuthorities(hosts, context) : { extraCa: settings.ca }
  const tls = { rejectUnauthorized: settings.rejectUnauthorized, ...authorities }
  const [first, ...others] = await openTransports(settings, { tls, log, env: context.env })
  if (first === undefined) throw new ExitError('error : no host is specified')
  const init = {
    timeout,
    onRequest: (method: string, url: string) => log(`${method}: ${url}`),
    onOutage: outageNotice(context.stderr)
  }
  return clusterClient(auth === undefined ? init : { ...init, auth })({
    transport: others.length === 0 ? first : tryInTurn([first, ...others], log)
  })
}

/**
 * The saved login of the selected hosts, for commands that change it.
 *
 * @throws ExitError if other credentials would override it
 */
export async function savedLogin(context: CommandContext<Globals>): Promise<SavedLogin> {
  const { auth, hosts } = await readSettings(context)
  if (auth === undefined) return new SavedLogin(context, hosts)
  throw new ExitError('error : other credentials override the saved login', 1, {
    hints: ['Remove --token and --basic-auth, including their environment variables and saved defaults.']
  })
}

/** Returns a callback that prints, only once, when the cluster lost its leader. The output may be that old. */
function outageNotice(stderr: TextSink): (since: string) => void {
  let isPrinted = false
  return (since) => {
    // The time is parsed and formatted again, because text from the peer could contain control characters.
    const time = Date.parse(since)
    if (isPrinted || Number.isNaN(time)) return
    isPrinted = true
    const text = new Date(time).toISOString().replace(/\.\d+/, '')
    stderr.write(`the cluster has had no leader since ${text}, so this output may be out of date\n`)
  }
}

/** Restarts the command under Node if this is the Bun executable, which cannot run libp2p. */
async function switchToNodeIfNeeded({ env }: Io): Promise<void> {
  const { execNodeForm, isBunExecutable } = await import('../node-form.ts')
  if (isBunExecutable()) execNodeForm(env)
}

function tryInTurn(transports: readonly [Transport, ...Transport[]], log: DebugLog): Transport {
  const onExhausted = (attempts: number): void => {
    log(`reached maximum number of retries without success, retries: ${attempts}`, 'ERROR')
  }
  return failover(transports, { onExhausted })
}

interface TransportOptions {
  readonly tls: TlsTrust
  readonly log: DebugLog
  readonly env: Io['env']
}

/** Opens a transport for each host, or several if its name has several addresses. */
async function openTransports(settings: Settings, { tls, log, env }: TransportOptions): Promise<Transport[]> {
  const transports: Transport[] = []
  for (const host of settings.hosts) {
    if (isPeerHost(host)) {
      transports.push(await openPeerTransport(host, settings.secret))
      continue
    }
    for (const endpoint of await resolve(host, env)) {
      const proxy = proxyServerFor(endpoint, env)
      if (proxy !== undefined) log(`${originOf(endpoint)} through the proxy ${authority(proxy.endpoint)}`)
      transports.push(openTransport(endpoint, env, { tls }))
    }
  }
  return transports
}

async function openPeerTransport({ address }: PeerHost, secret: Uint8Array | undefined): Promise<Transport> {
  // libp2p is loaded lazily, because loading it takes longer than everything else.
  const { libp2pTransport } = await import('@ipfs-cluster/client/libp2p')
  // WebSocket addresses use the dispatcher of the process.
  const { installDispatcher } = await import('@ipfs-cluster/runtime/dispatcher')
  installDispatcher()
  try {
    return libp2pTransport({ address, ...(secret && { secret }) })
  } catch (error) {
    throw ExitError.during('creating API client', error)
  }
}

function isLocalHost(host: Host): boolean {
  return !isPeerHost(host) && (host.unixPath !== undefined || isLoopback(host.host))
}

function isPeerHost(host: Host): host is PeerHost {
  return 'address' in host
}

/** Returns an endpoint for each address of a name without TLS, as in the Go release. The addresses may be different peers. */
async function resolve(endpoint: Endpoint, env: Io['env']): Promise<readonly Endpoint[]> {
  if (!endpoint.isName || endpoint.scheme === 'https') return [endpoint]
  const { resolveEndpoint } = await import('./resolve.ts')
  return resolveEndpoint(endpoint).catch((error: unknown) => {
    // Behind a proxy, only the proxy may be able to resolve the name.
    if (proxyServerFor(endpoint, env) !== undefined) return [endpoint]
    throw error
  })
}

/** Certificates in `SSL_CERT_FILE`, which Go programs trust too. */
export async function trustedAuthorities(
  hosts: readonly Host[],
  { env, stderr }: Pick<Io, 'env'> & Partial<Pick<Io, 'stderr'>>
): Promise<{ extraCa?: string }> {
  const file = env.SSL_CERT_FILE
  if (file === undefined || file === '' || !hosts.some((host) => !isPeerHost(host) && host.scheme === 'https'))
    return {}
  // The bundle of the system can have comments in any encoding, and its certificates are needed nevertheless.
  const onInvalid = ({ message }: Error): void => void stderr?.write(`warning: SSL_CERT_FILE: ${message}\n`)
  return { extraCa: await readUserText(file, { onInvalid }).catch(() => '') }
}

function parseHost(host: string, tls: boolean, secret: string): Host {
  try {
    if (!isPeerAddress(host)) return parseEndpoint(host, { tls })
  } catch (error) {
    throw ExitError.during('parsing host multiaddress', error)
  }
  if (/^\/p2p\/[^/]+$/.test(host)) throw new ExitError('error creating API client: APIAddr only includes a Peer ID')
  if (secret !== '' && secret.length !== 2 * SECRET_BYTES) {
    throw new ExitError(`error creating API client: length of ProtectorKey should be ${SECRET_BYTES}`)
  }
  return { address: host }
}

function parseEncoding(word: string): Encoding {
  const encoding = ENCODINGS.find((known) => known === word)
  if (encoding === undefined)
    throw new ExitError('error : unsupported encoding', 1, {
      hints: [`Use one of these formats: ${ENCODINGS.join(', ')}`]
    })
  return encoding
}

function parseSecret(hex: string): string {
  if (hex === '') return hex
  const bad = /[^0-9a-fA-F]/u.exec(hex)?.[0]
  if (bad !== undefined) {
    const code = (bad.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')
    throw new ExitError(`error parsing secret: encoding/hex: invalid byte: U+${code} '${bad}'`)
  }
  if (hex.length % 2 === 1) throw new ExitError('error parsing secret: encoding/hex: odd length hex string')
  return hex
}

function parseToken(text: string): BearerAuth | undefined {
  const token = text.trim()
  if (token === '') return undefined
  if (/^[!-~]+$/.test(token)) return { token }
  throw new ExitError('error : the token contains invalid characters. Check --token and CLUSTER_TOKEN.')
}

function parseCredentials(text: string): BasicAuth | undefined {
  const colon = text.indexOf(':')
  const username = colon < 0 ? text : text.slice(0, colon)
  if (username === '') return undefined
  return { username, password: colon < 0 ? '' : text.slice(colon + 1) }
}
