/**
 * Tracks the pins of former clusters. They are listed in a file with one JSON object per line, which the running
 * follower and `leave` can read at the same time.
 */
import { open, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { cidToText, parseCid } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { pinKeyToCid } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { ledgerPrefix } from '@ipfs-cluster/core/internal-do-not-import/state'
import { pinNameOf, ShareLedger, undoPin } from '@ipfs-cluster/core/internal-do-not-import/tracker/volunteer'
import type { LedgerEntry } from '@ipfs-cluster/core/internal-do-not-import/tracker/volunteer'
import { overrideConnector } from '@ipfs-cluster/core/ipfs'
import { Refusals } from '@ipfs-cluster/core/ipfs'
import type { IpfsConnector } from '@ipfs-cluster/core/ipfs'
import { isRemotePin } from '@ipfs-cluster/core/pintracker'
import { levelDatastore } from '@ipfs-cluster/datastore'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { FollowerDirectory } from '../directory.ts'
import { exists } from '../files.ts'
import { storedPinset } from '../pinset/stored.ts'

export type FormerPin = Pick<LedgerEntry, 'cid' | 'replacesDirect'>

interface FormerStore {
  /** Directory of the LevelDB datastore. */
  readonly location: string
  readonly peerId: PeerId
}

function listOf({ former }: FollowerDirectory): string {
  return join(former, 'pins.jsonl')
}

/** Appends to the list all pins that the IPFS node may store on behalf of a datastore. */
export async function listFormerPins(directory: FollowerDirectory, store: FormerStore): Promise<void> {
  async function* lines(): AsyncGenerator<string> {
    // A crash may have left an incomplete line, so the new lines start with a line feed.
    yield '\n'
    for await (const { cid, replacesDirect } of pinsOf(store)) yield `${JSON.stringify({ cid, replacesDirect })}\n`
  }
  await using file = await open(listOf(directory), 'a', 0o600)
  await writeFile(file, lines())
  await file.sync()
}

async function* pinsOf({ location, peerId }: FormerStore): AsyncGenerator<FormerPin> {
  const datastore = levelDatastore({ location })
  const share = new ShareLedger(datastore, peerId)
  await datastore.open()
  try {
    await share.load()
    yield* share.entries()
    const prefix = ledgerPrefix('trash')
    for await (const entries of datastore.entries({ prefix })) {
      for (const { key } of entries) {
        const pinKey = key.slice(prefix.length).replace(/\/.*/, '')
        yield { cid: cidToText(pinKeyToCid(pinKey)) }
      }
    }
  } finally {
    await datastore.close()
  }
  // A volunteer has stored only its share, so the rest of its pinset is skipped.
  for await (const pin of share.header.isImported ? [] : storedPinset(location, peerId))
    if (!isRemotePin(pin, peerId)) yield { cid: cidToText(pin.cid) }
}

/** Reads the list into a map by CID. */
export async function readFormerPins(directory: FollowerDirectory): Promise<Map<string, FormerPin>> {
  const pins = new Map<string, FormerPin>()
  if (!(await exists(listOf(directory)))) return pins
  await using file = await open(listOf(directory))
  for await (const line of file.readLines()) {
    if (!line.endsWith('}')) continue
    const pin = JSON.parse(line) as FormerPin
    pins.set(pin.cid, pin)
  }
  return pins
}

/** Keeps the new cluster from removing a former pin, which it could do by pinning and unpinning its CID. */
export function protectFormerPins(ipfs: IpfsConnector, directory: FollowerDirectory): IpfsConnector {
  let former: ReadonlyMap<string, unknown> | undefined
  return overrideConnector(ipfs, {
    async unpin(cid, options) {
      if (await exists(directory.former)) former = former ?? (await readFormerPins(directory))
      else former = undefined
      if (former?.has(cidToText(cid)) !== true) await ipfs.unpin(cid, options)
    }
  })
}

/** The outcome of {@link removeFormerPins}, as CIDs. */
export interface Removal {
  readonly removed: string[]
  /** The pins that, judging by their names, this follower did not create. */
  readonly foreign: string[]
}

interface RemovalOptions extends AbortOptions {
  /** The ID of the follower, which names its pins in a shared node. Undefined for an embedded node. */
  readonly peerId: PeerId | undefined
}

export async function removeFormerPins(
  pins: Iterable<FormerPin>,
  ipfs: IpfsConnector,
  options: RemovalOptions
): Promise<Removal> {
  const removal: Removal = { removed: [], foreign: [] }
  const refusals = new Refusals()
  for (const pin of pins) {
    const outcome = await removeIfOwn(pin, ipfs, options).catch(refusals.skip)
    if (outcome !== undefined) removal[outcome].push(pin.cid)
  }
  refusals.throwIfAny()
  return removal
}

/** Removes a pin that this follower has created. @returns undefined if the node has no such pin */
export async function removeIfOwn(
  pin: FormerPin,
  ipfs: IpfsConnector,
  { peerId, ...options }: RemovalOptions
): Promise<keyof Removal | undefined> {
  const cid = parseCid(pin.cid)
  // A damaged replica takes disk space too, so incomplete pins count.
  const has = async (type: 'recursive' | 'direct'): Promise<boolean> =>
    (await ipfs.findPins(type, [pin.cid], { ...options, incomplete: true })).size > 0
  if (!(await has('recursive')) && !(await has('direct'))) return undefined
  const isOwn = peerId === undefined || (await ipfs.pinName?.(cid, options)) === pinNameOf(peerId)
  if (!isOwn) return 'foreign'
  await undoPin(ipfs, pin, options)
  return 'removed'
}
