import { HealthCheck, parseJSON, parseMultiaddr } from '@ipfs-cluster/api'
import type { ServiceConfig } from '@ipfs-cluster/config'
import { plainLine } from '@ipfs-cluster/runtime'
import { fail, warn } from './finding.ts'
import type { Finding, CheckContext } from './finding.ts'
import { hostFromHere } from './ports.ts'

/** Milliseconds after which a request to the peer fails. */
const TIMEOUT = 5000

/** Checks that the doctor makes itself, since they matter for a peer that is not running, too. */
const OWN_CHECKS: readonly string[] = ['quorum', 'trust', 'ipfs', 'disk', 'gateway']

/** Reports the problems that a running peer knows of. */
export async function checkHealth({ loaded: { config }, isRunning }: CheckContext): Promise<Finding[]> {
  const url = isRunning ? restUrl(config) : undefined
  if (url === undefined) return []
  // checkPorts reports an API that does not respond.
  const checks = await fetchChecks(`${url}/health/checks`, config).catch(() => [])
  return checks.flatMap(({ name, state, text, advice }) => {
    if (OWN_CHECKS.includes(name) || (state !== 'warning' && state !== 'critical')) return []
    const find = state === 'critical' ? fail : warn
    return [
      find(
        plainLine(name),
        plainLine(text),
        plainLine(advice) || 'No action is needed. The cluster recovers automatically.'
      )
    ]
  })
}

async function fetchChecks(url: string, config: ServiceConfig): Promise<HealthCheck[]> {
  const [credentials] = Object.entries(config.api.restapi?.basicAuthCredentials ?? {})
  const headers: Record<string, string> =
    credentials === undefined ? {} : { authorization: `Basic ${Buffer.from(credentials.join(':')).toString('base64')}` }
  const response = await fetch(url, { headers, signal: AbortSignal.timeout(TIMEOUT) })
  const checks = response.ok ? parseJSON(await response.text()) : []
  return Array.isArray(checks) ? checks.map((check) => HealthCheck.fromJSON(check)) : []
}

/** URL of the REST API on this machine; undefined if it uses TLS or only Unix sockets. */
function restUrl({ api: { restapi } }: ServiceConfig): string | undefined {
  if (restapi === undefined || restapi.sslCertFile !== '') return undefined
  for (const address of restapi.httpListenMultiaddress) {
    const [host, port] = parseMultiaddr(address)
    if (host === undefined || port?.protocol !== 'tcp') continue
    const name = hostFromHere(host.value)
    return `http://${name.includes(':') ? `[${name}]` : name}:${port.value}`
  }
  return undefined
}
