import type { PinCountsInfo } from '../peers/operator.ts'
import { field, integer, record, struct } from './codec.ts'
import type { JsonCodec } from './codec.ts'
import { document } from './document.ts'
import { peerId } from './kinds/address.ts'
import { time } from './kinds/time.ts'

const pinCountsCodec: JsonCodec<PinCountsInfo> = struct<PinCountsInfo>({
  peer: field('peer', peerId),
  statuses: field('statuses', record(integer)),
  comparedAt: field('compared_at', time)
})

export const { toJSON: pinCountsToJSON, fromJSON: pinCountsFromJSON } = document(pinCountsCodec)
