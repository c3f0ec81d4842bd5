import type { CID } from 'multiformats/cid'
import { counted } from '../logic/format.ts'
import { settleOrThrow } from '../logic/settle-all.ts'
import { client } from './api.ts'
import { notify, notifyOfWarning } from './notices.ts'

export async function restore(cid: CID): Promise<void> {
  notifyOfWarning(await client.value.trash.restore(cid))
}

export function notifyRestored(count: number): void {
  notify(`${counted(count, 'pin')} restored.`)
}

/** Returns a function that restores removed pins. After a failure, another call tries only the remaining ones. */
export function undoOf(cids: readonly CID[]): () => Promise<void> {
  const left = new Set(cids)
  return async () => {
    await settleOrThrow([...left], (cid) => restore(cid).then(() => left.delete(cid)))
    notifyRestored(cids.length)
  }
}
