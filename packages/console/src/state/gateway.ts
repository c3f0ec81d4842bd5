import { can, client } from './api.ts'
import { readPreference } from './preferences.ts'
import { useLoaded } from './use-loaded.ts'

/** The default port of Kubo and of the embedded node. */
const DEFAULT_PORT = '8080'

/**
 * URL of the gateway for links, without a trailing slash. Unless the user has chosen one, it is on the host of this
 * page. Only administrators can read its port.
 */
export function useGatewayUrl(): string {
  const chosen = readPreference('gateway')
  const { value: settings = [] } = useLoaded(
    async (signal) => (chosen === '' && can('admin:read') ? client.value.config({ signal }) : []),
    [client.value],
    { isRenewed: false }
  )
  const address = settings.find(({ key }) => key === 'ipfs_node.gateway_multiaddress')?.value ?? ''
  const port = /\/tcp\/(\d+)/.exec(address)?.[1] ?? DEFAULT_PORT
  return /^https?:\/\/./.test(chosen) ? chosen.replace(/\/+$/, '') : `http://${location.hostname}:${port}`
}
