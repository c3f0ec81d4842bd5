import { gatewayUrlOf } from '../logic/gateway.ts'
import { can, client } from './api.ts'
import { readPreference } from './preferences.ts'
import { useLoaded } from './use-loaded.ts'

/**
 * Returns the gateway URL for links, without a trailing slash. Returns undefined if the user has chosen no gateway and
 * this browser cannot reach the peer's gateway. Only administrators can read the address of the peer's gateway.
 */
export function useGatewayUrl(): string | undefined {
  const chosen = readPreference('gateway')
  const { value: settings = [] } = useLoaded(
    async (signal) => (chosen === '' && can('admin:read') ? client.value.config({ signal }) : []),
    [client.value],
    { pause: Infinity }
  )
  const address = settings.find(({ key }) => key === 'ipfs_node.gateway_multiaddress')?.value
  return /^https?:\/\/./.test(chosen) ? chosen.replace(/\/+$/, '') : gatewayUrlOf(location.hostname, address)
}
