import { ipfsHttp } from '@ipfs-cluster/core/ipfs'
import type { IpfsConnectorSetup } from '../../../packages/core/test-suites/ipfs-connector.ts'

/** @param stop - stops the node */
export function setupOf(nodeMultiaddress: string, stop: () => Promise<void>): IpfsConnectorSetup {
  const connector = ipfsHttp({ nodeMultiaddress })({})
  const close = async (): Promise<void> => {
    await connector.stop?.()
    await stop()
  }
  return { connector, close }
}
