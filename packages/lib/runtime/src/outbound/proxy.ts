/**
 * @packageDocumentation
 *
 * Chooses the proxy for an outbound HTTP request, by the rules of
 * [Go](https://pkg.go.dev/golang.org/x/net/http/httpproxy#Config). All HTTP clients of the programs use this module.
 */
import { isLoopback, redactUrl } from '@ipfs-cluster/api'

type Environment = Readonly<Record<string, string | undefined>>

/** An HTTP proxy. */
export interface HttpProxy {
  /** The environment variable that names the proxy. */
  readonly variable: string
  /** The URL can contain credentials, so log only its `host`. */
  readonly url: URL
  /** Value of the `Proxy-Authorization` header, if the URL has credentials. */
  readonly authorization?: string
}

/** Thrown if a request needs a proxy whose URL is malformed or has an unsupported scheme, or that is unreachable. */
export class ProxyError extends Error {
  override readonly name = 'ProxyError'
}

/**
 * Returns the proxy from `HTTP_PROXY` or `HTTPS_PROXY`, or undefined if the host is this machine or is in `NO_PROXY`.
 * The variables can also be in lowercase.
 *
 * @param target - an `http:` or `https:` URL
 * @throws ProxyError if the proxy variable is invalid
 */
export function proxyFor(target: string | URL, env: Environment = process.env): HttpProxy | undefined {
  const url = new URL(target)
  const isSecure = url.protocol === 'https:'
  const variable = variableFor(isSecure, env)
  const host = withoutBrackets(url.hostname)
  if (variable === undefined || isThisMachine(host)) return undefined
  const port = Number(url.port || (isSecure ? 443 : 80))
  const exceptions = (env['NO_PROXY'] || env['no_proxy'] || '').split(',').map((entry) => entry.trim().toLowerCase())
  if (exceptions.some((entry) => isExcepted(host, port, entry))) return undefined
  return parseProxy(variable, env[variable] ?? '')
}

function variableFor(isSecure: boolean, env: Environment): string | undefined {
  // In a CGI script, `HTTP_PROXY` is a request header of the client, so it is ignored there.
  const plain = env['REQUEST_METHOD'] ? ['http_proxy'] : ['HTTP_PROXY', 'http_proxy']
  return (isSecure ? ['HTTPS_PROXY', 'https_proxy'] : plain).find((name) => env[name])
}

/** Unlike Go, includes the unspecified addresses, which a proxy would take for its own machine. */
function isThisMachine(host: string): boolean {
  // `URL` formats IPv4-mapped loopback addresses in hexadecimal.
  return isLoopback(host) || /^::ffff:7f\w\w:\w+$/.test(host) || host === '0.0.0.0' || host === '::'
}

/** Entries are `*`, CIDR blocks, and addresses or domains with an optional port. */
function isExcepted(host: string, port: number, entry: string): boolean {
  // The module is loaded on demand, which shortens the start of ipfs-cluster-ctl.
  const { BlockList, isIP } = process.getBuiltinModule('node:net')
  if (entry === '*') return true
  const [, name = '', entryPort] = isIP(entry) === 0 ? (/^(.*?)(?::(\d+))?$/s.exec(entry) ?? []) : ['', entry]
  if (name === '' || (entryPort !== undefined && Number(entryPort) !== port)) return false
  const family = isIP(host)
  if (family === 0) return /^\*?\./.test(name) ? host.endsWith(name.replace('*', '')) : `.${host}`.endsWith(`.${name}`)

  const length = family === 4 ? 32 : 128
  const [network = '', bits = String(length)] = withoutBrackets(name).split('/')
  if (isIP(network) !== family || !/^\d{1,3}$/.test(bits) || Number(bits) > length) return false
  const kind = family === 4 ? 'ipv4' : 'ipv6'
  const block = new BlockList()
  block.addSubnet(network, Number(bits), kind)
  return block.check(host, kind)
}

function parseProxy(variable: string, text: string): HttpProxy {
  const url = URL.parse(text.includes('://') ? text : `http://${text}`)
  // A password with such a character would become part of a wrong host, or of the path.
  if (/[/?#].*@/s.test(text.replace('://', ''))) {
    throw new ProxyError(
      `cannot use the proxy in ${variable}: its credentials contain "/", "?" or "#". Percent-encode them.`
    )
  }
  if (url?.protocol !== 'http:') {
    throw new ProxyError(
      `cannot use the proxy ${redactUrl(text)} in ${variable}: only HTTP proxies are supported. ` +
        'Use the form http://<host>:<port>, or add the server to NO_PROXY.'
    )
  }
  if (url.username === '' && url.password === '') return { variable, url }
  const user = process.getBuiltinModule('node:querystring').unescape(`${url.username}:${url.password}`)
  return { variable, url, authorization: `Basic ${Buffer.from(user).toString('base64')}` }
}

function withoutBrackets(host: string): string {
  return host.replace(/^\[(.*)\]$/, '$1')
}
