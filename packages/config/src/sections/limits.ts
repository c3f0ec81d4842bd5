import { byteSize } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'
import type { ConfigOf } from '../schema/option.ts'

export type LimitsConfig = ConfigOf<typeof limitsSection>

export const limitsSection = section({
  key: 'limits',
  env: 'CLUSTER_LIMITS',
  goStruct: 'jsonConfig',
  doc: 'Limits the resources that this peer uses. The Go release ignores this section.',
  options: {
    storage: option(byteSize, {
      default: 0,
      written: 'changed',
      doc:
        'Maximum disk space that the IPFS node may use. At the limit, the peer stops pinning and accepting new ' +
        'content, but deletes nothing. If the value is 0, an embedded node can use nearly all of its file system, ' +
        'and the capacity of a Kubo node comes from its `Datastore.StorageMax` setting.'
    })
  }
})
