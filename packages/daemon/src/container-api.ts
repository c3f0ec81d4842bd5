import { isLoopback, parseMultiaddr } from '@ipfs-cluster/api'
import type { ServiceConfig } from '@ipfs-cluster/config'
import type { Logger } from '@ipfs-cluster/runtime'

/**
 * Logs how to open the REST API if the peer runs in a container: published ports do not lead to its default address,
 * which is a loopback address.
 *
 * @param env - container engines set `container`, see https://systemd.io/CONTAINER_INTERFACE
 */
export function logContainerApiHint(
  { api: { restapi }, cluster }: ServiceConfig,
  env: Readonly<Record<string, string | undefined>>,
  log: Logger
): void {
  const addresses = (restapi?.httpListenMultiaddress ?? []).map((address) => parseMultiaddr(address))
  const isHidden = addresses.length > 0 && addresses.every(([host]) => isLoopback(host?.value ?? ''))
  if ((env['container'] ?? '') === '' || !isHidden) return
  const password =
    '. Also set CLUSTER_RESTAPI_BASICAUTHCREDENTIALS=USER:PASSWORD, or anyone who can reach the port can change the pinset'
  log.info(
    'the REST API is reachable only from inside this container. To expose it, set ' +
      `CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS=/ip4/0.0.0.0/tcp/9094${cluster.protectApis ? '' : password}`
  )
}
