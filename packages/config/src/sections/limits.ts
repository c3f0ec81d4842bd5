import { byteSize } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'
import type { ConfigOf } from '../schema/option.ts'

export type LimitsConfig = ConfigOf<typeof limitsSection>

export const limitsSection = section({
  key: 'limits',
  env: 'CLUSTER_LIMITS',
  goStruct: 'jsonConfig',
  doc: 'Resources that this peer may use. A Go peer ignores this section.',
  options: {
    storage: option(byteSize, {
      default: 0,
      written: 'changed',
      doc: 'Disk space that the IPFS node may use. Above it, the peer starts no pin and accepts no added content; nothing is deleted. 0: the embedded node uses its file system less a reserve, and Kubo reports its `Datastore.StorageMax`.'
    })
  }
})
