import { absentable, list, text } from '../json/codec.ts'
import { cid, time } from '../json/kinds.ts'
import { field, optional, storedStruct, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** An entry of the cluster's denylist. It applies to all CIDs with the same multihash. */
export interface Denial extends Infer<typeof Denial> {}
export const Denial = storedStruct('Denial', {
  /** The CID as it was first denied. */
  cid: field('cid', cid),
  /** Note for operators. The note is hidden from users, and omitted from exported lists. */
  reason: field('reason', text),
  /** Time at which the CID was denied. */
  created: field('created', time)
})

/** The result of denying a CID. */
export interface DenyResult extends Infer<typeof DenyResult> {}
export const DenyResult = struct('DenyResult', {
  /** The stored entry. */
  denial: field('denial', Denial),
  /** Pins of the content that were removed from the pinset. Their status shows whether the peers have unpinned them. */
  unpinned: field('unpinned', list(cid)),
  /** Pins of the content that remain. Pins that only contain the content are not listed. */
  pinned: field('pinned', list(cid)),
  /** One message for each peer that may still keep the content in its trash. The peers keep trying. */
  errors: optional('errors', absentable(list(text)))
})
