import { gatewayUrlOf } from '../logic/gateway.ts'
import { can, client } from './api.ts'
import { readPreference } from './preferences.ts'
import { useLoaded } from './use-loaded.ts'

/**
 * URL of the gateway for links, without a trailing slash. Undefined if the user has chosen none, and this browser cannot
 * reach that of the peer. Only administrators can read its address.
 */
export function useGatewayUrl(): string | undefined {
  const chosen = readPreference('gateway')
  const { value: settings = [] } = useLoaded(
    async (signal) => (chosen === '' && can('admin:read') ? client.value.config({ signal }) : []),
    [client.value],
    { isRenewed: false }
  )
  const address = settings.find(({ key }) => key === 'ipfs_node.gateway_multiaddress')?.value
  return /^https?:\/\/./.test(chosen) ? chosen.replace(/\/+$/, '') : gatewayUrlOf(location.hostname, address)
}
