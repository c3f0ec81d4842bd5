import { expiryWarning } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import type { CID } from 'multiformats/cid'

/**
 * Reports an add that shortens the expiry of an existing pin. Clients receive the CID too late to check that
 * themselves.
 */
export function withExpiryWarning(cluster: Cluster): Pick<Cluster, 'add'> {
  return {
    async *add(entries, params, options) {
      // An add must be able to overwrite a damaged pin.
      const find = (cid: CID): Promise<Pin | undefined> => cluster.state.get(cid, options).catch(() => undefined)
      const existing: Pin[] = []
      const beforePin = async (roots: readonly CID[]): Promise<void> => {
        for (const root of roots) {
          const pin = await find(root)
          if (pin !== undefined) existing.push(pin)
        }
      }
      for await (const output of cluster.add(entries, params, { ...options, beforePin })) {
        const warnings = await Promise.all(
          existing.splice(0).map(async (pin) => expiryWarning(pin, await find(pin.cid)))
        )
        yield { ...output, warning: [...warnings, output.warning].filter(Boolean).join(' ') || undefined }
      }
    }
  }
}
