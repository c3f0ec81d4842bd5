import type { PinsOverview, UntrustedReplicas } from '../peers/overview.ts'
import type { Safety } from '../pins/safety.ts'
import { absentable, boolean, field, integer, list, optional, record, struct } from './codec.ts'
import type { JsonCodec } from './codec.ts'
import { document } from './document.ts'
import { codedOverviewCodec } from './erasure.ts'
import { peerId } from './kinds/address.ts'

const untrustedCodec: JsonCodec<UntrustedReplicas> = struct<UntrustedReplicas>({
  replicas: field('replicas', integer),
  only: field('only', integer),
  counted: field('counted', boolean)
})

export const pinsOverviewCodec: JsonCodec<PinsOverview> = struct<PinsOverview>({
  total: field('total', integer),
  allocatedEverywhere: field('allocated_everywhere', integer),
  everywhere: field('everywhere', integer),
  complete: field('complete', integer),
  reduced: field('reduced', integer),
  underReplicated: field('under_replicated', integer),
  unavailable: field('unavailable', integer),
  uncertain: field('uncertain', integer),
  retained: field('retained', integer),
  byCopies: field('by_copies', record(integer)),
  untrusted: field('untrusted', untrustedCodec)
})

const safetyCodec: JsonCodec<Safety> = struct<Safety>({
  peer: field('peer', peerId),
  without: field('without', list(peerId)),
  unavailable: field('unavailable', integer),
  alreadyUnavailable: field('already_unavailable', integer),
  possiblyUnavailable: field('possibly_unavailable', integer),
  underReplicated: field('under_replicated', integer),
  pins: field('pins', pinsOverviewCodec),
  erasure: optional('erasure', absentable(codedOverviewCodec))
})

export const { toJSON: safetyToJSON, fromJSON: safetyFromJSON } = document(safetyCodec)
