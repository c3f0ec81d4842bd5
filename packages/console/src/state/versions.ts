import { cidToText } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { versionsWith } from '../logic/aliases.ts'
import type { NamedVersion } from '../logic/aliases.ts'
import { can, client } from './api.ts'
import { useLoaded } from './use-loaded.ts'

/**
 * Returns a function that finds the aliases that include a pin as a version, each with its newest such version. The
 * function finds nothing until the aliases have loaded.
 */
export function useVersions(pins: readonly { readonly cid: CID }[]): (cid: CID) => NamedVersion[] {
  const { value: aliases = [] } = useLoaded(
    async (signal) => (pins.length > 0 && can('aliases:read') ? client.value.aliases.list({ signal }) : []),
    [client.value, pins.map(({ cid }) => cidToText(cid)).join()]
  )
  return (cid) => versionsWith(aliases, (each) => each.equals(cid))
}
