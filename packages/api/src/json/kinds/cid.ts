import type { CID } from 'multiformats/cid'
import { cidToText } from '../../identifiers/cid-text.ts'
import { isDefined, parseCid, UNDEFINED_CID } from '../../identifiers/cid.ts'
import { parsed } from '../codec.ts'
import type { JsonCodec } from '../codec.ts'

/** A CID; null is {@link UNDEFINED_CID}. */
export const cid: JsonCodec<CID> = parsed(
  'a CID',
  UNDEFINED_CID,
  (value) => (isDefined(value) ? cidToText(value) : null),
  parseCid
)
