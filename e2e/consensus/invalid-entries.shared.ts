import { join } from 'node:path'
import { emptyPin } from '@ipfs-cluster/api'
import { encodePin, pinKey } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { levelDatastore } from '@ipfs-cluster/datastore'
import { addRawEntries } from '@ipfs-cluster/testing/core/raw-entries'
import { rawCid } from '../harness/cids.ts'
import type { Peer } from '../harness/peer.ts'

export const INVALID_KEY = 'a","b":"\n{"cid":"forged"}\n2026-01-01T00:00:00.000Z\tERROR\tcluster\t-\tforged'
export const UNREADABLE = ['unpinned', 'pinned again', 'pinned in a batch'].map(rawCid)

/** Puts entries into the set of a peer that does not run. */
export async function giveEntries({ directory }: Peer): Promise<void> {
  const datastore = levelDatastore({ location: join(directory, 'peer/leveldb') })
  await datastore.open()
  await addRawEntries(datastore, [
    { key: INVALID_KEY, value: encodePin(emptyPin(rawCid('any'))) },
    ...UNREADABLE.map((cid) => ({ key: pinKey(cid), value: Uint8Array.of(0xff) }))
  ])
  await datastore.close()
}

export async function cidsOf(peer: Peer, path: string): Promise<string[]> {
  return cidsIn(await (await fetch(peer.rest + path)).text())
}

export function cidsIn(lines: string): string[] {
  return lines
    .split('\n')
    .flatMap((line) => (line === '' ? [] : (JSON.parse(line) as { cid: string }).cid))
    .sort()
}
