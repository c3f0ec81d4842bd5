import type { CID } from 'multiformats/cid'

/** An entry of a folder. */
export interface ContentEntry {
  name: string
  cid: CID
  /** Cumulative size of its blocks in bytes, as recorded in the folder. */
  size: number
}
