import { join } from 'node:path'
import { LOCAL_SOCKET } from '@ipfs-cluster/api'
import type { PeerConfig } from '@ipfs-cluster/config'
import { clusterClient, failover, parseEndpoint } from '@ipfs-cluster/client'
import type { ClusterClient, Transport } from '@ipfs-cluster/client'
import { socketTransport } from '@ipfs-cluster/client/socket'
import { messageOf, plainLine } from '@ipfs-cluster/runtime'
import { fail, warn } from './finding.ts'
import type { Finding, PeerHealth } from './finding.ts'
import { hostFromHere } from './ports.ts'

/** Milliseconds after which a request to the peer fails. */
const TIMEOUT = 30_000

/** Reads the health checks of a running peer, so that the doctor reports the same problems. Never throws. */
export async function readHealth(loaded: PeerConfig): Promise<PeerHealth> {
  try {
    const client = localClient(loaded)
    if (client === undefined) return { problems: [] }
    const [checks, { peers }] = await Promise.all([client.healthChecks(), client.overview()])
    if (checks.length === 0) throw new Error('the response is empty')
    const problems = checks.flatMap(({ name, state, text, advice }): Finding[] => {
      if (state === 'ok') return []
      const next = plainLine(advice) || 'No action is needed. The cluster recovers automatically.'
      const toFinding = state === 'critical' ? fail : warn
      return [toFinding(plainLine(name), plainLine(text), next)]
    })
    return { problems, members: new Set(peers.flatMap(({ id, trust }) => (trust === 'follower' ? [] : id))) }
  } catch (err) {
    const message = `cannot read the health checks of the peer: ${plainLine(messageOf(err))}`
    return { problems: [warn('health', message, 'Run "ipfs-cluster-ctl health checks".')] }
  }
}

/** @returns undefined if the peer has no REST API */
function localClient({ config, directory }: PeerConfig): ClusterClient | undefined {
  const { restapi } = config.api
  if (restapi === undefined) return undefined
  const transportTo = (address: string, tls: boolean): Transport => {
    const endpoint = parseEndpoint(address, { tls })
    // The certificate names the public host, but the connection stays on this machine.
    return socketTransport({
      endpoint: { ...endpoint, host: hostFromHere(endpoint.host) },
      tls: { rejectUnauthorized: false }
    })
  }
  const listeners = restapi.httpListenMultiaddress.map((address) => transportTo(address, restapi.sslCertFile !== ''))
  const transport = failover([transportTo(`/unix${join(directory.path, LOCAL_SOCKET)}`, false), ...listeners])
  const [[username, password] = []] = Object.entries(restapi.basicAuthCredentials ?? {})
  const auth = username === undefined ? {} : { auth: { username, password: password ?? '' } }
  return clusterClient({ timeout: TIMEOUT, ...auth })({ transport })
}
