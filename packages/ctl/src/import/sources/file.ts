import { emptyPin, withPinChanges } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { readList } from '../../list/read-list.ts'
import { messageAt } from '../../list/row.ts'
import type { ListOptions } from '../../list/row.ts'
import { entriesOfPin } from './entries.ts'
import type { Listing } from './interface.ts'

/**
 * Lists a file in the formats of docs/reference/pin-lists.md.
 *
 * @throws Error if the first entry is invalid. After an unknown header, later lines could be valid by accident.
 */
export async function* listFile(input: AsyncIterable<string>, onIgnored?: ListOptions['onIgnored']): Listing {
  let isFirst = true
  for await (const row of readList(input, { onIgnored })) {
    if ('error' in row) {
      const error = new Error(messageAt(row.place, row.error))
      // The header of CSV has identified the format.
      if (isFirst && row.place?.unit === 'line') throw error
      yield error
    } else {
      const pin = withPinChanges(emptyPin(row.target as CID), row.options)
      yield* entriesOfPin({ ...pin, type: row.isSharded === true ? 'meta-pin' : 'pin' })
    }
    isFirst = false
  }
}
