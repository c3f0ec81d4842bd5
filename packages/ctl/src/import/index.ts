import { emptyPin, POLICY_KEY } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { FingerprintSet } from '@ipfs-cluster/dag'
import { EXIT } from '../exit-status.ts'
import { shortTime } from '../output/text/humanize.ts'
import { confirm } from './confirm.ts'
import type { ImportInit, ImportRun } from './interface.ts'
import { Inventory } from './inventory.ts'
import { metadataFor } from './ownership.ts'
import { prune } from './prune.ts'
import type { SourcePin } from './sources/interface.ts'
import { Spool } from './spool.ts'
import { transfer } from './transfer.ts'

export { ignoredWarning } from '../list/row.ts'
export { Destination } from './destination.ts'
export { Gateway } from './gateway.ts'
export { Placement } from './placement.ts'
export { Remote } from './remote.ts'
export { Report } from './report.ts'
export { openSource } from './sources/index.ts'

/** Limits that end an endless listing. Repeats count only while they are consecutive. */
const MAX_PINS = 20_000_000
const MAX_REPEATS = 100_000
const MAX_INVALID = 1000

/** Maximum number of invalid entries that are reported individually. */
const MAX_PRINTED = 10

/** If a source lists a CID in both modes, the greater value wins. */
const MODES = { direct: 1, recursive: 2 } as const

/**
 * Imports the pins of a source, and records the outcome in the report. All state is in the pinset, so a second call
 * resumes an interrupted import.
 *
 * @throws ApiError or TransportError if the destination is unavailable; ExitError if a file or the gateway is
 * unavailable
 */
export async function importPins(init: ImportInit): Promise<void> {
  const inventory = await Inventory.read(init.destination, init.source.label, init.placement, init.report)
  const run: ImportRun = { ...init, inventory, listed: new FingerprintSet(), failed: new FingerprintSet() }
  await using work = new Spool()
  for await (const pin of distinctPins(run)) {
    const mayRetry = inventory.shortfall(pin.cid) !== undefined
    if (!inventory.has(pin.cid)) init.report.drop(pin, droppedOptions(pin, init.placement.metadata))
    if (mayRetry || !inventory.isUpToDate(pin)) await work.add(newPin(run, pin))
  }
  await transfer(run, inStrongestMode(run, work), work.size)
  if (run.prune !== undefined) await prune(run, run.prune)
  await confirm(run)
}

/** Lists the source. After an error, the pins so far are still imported. */
async function* distinctPins({ source, listed, inventory, report }: ImportRun): AsyncGenerator<SourcePin, void, void> {
  const fail = (error: unknown): void => {
    report.isListingComplete = false
    report.fail(`cannot list the source: ${source.describe(error)}`, { status: EXIT.failed })
  }
  let repeats = 0
  let invalid = 0
  report.progress('Listing the source', 0)
  try {
    for await (const entry of source.listing) {
      if (entry instanceof Error) {
        invalid++
        if (invalid > MAX_INVALID) throw new Error(`it has more than ${MAX_INVALID} invalid entries`)
        if (invalid <= MAX_PRINTED) fail(entry)
      } else if (listed.get(entry.cid.bytes) >= MODES[entry.mode]) {
        repeats++
        if (repeats > MAX_REPEATS + listed.size) throw new Error('it keeps repeating the same pins')
      } else {
        if (listed.size === MAX_PINS)
          throw new Error(`it has more than ${MAX_PINS} pins. Import them from several files`)
        if (listed.add(entry.cid.bytes, MODES[entry.mode]) && inventory.isTemporary(entry.cid))
          report.counts.temporary++
        repeats = 0
        report.counts.listed = listed.size
        report.progress('Listing the source', listed.size)
        yield entry
      }
    }
    if (invalid > MAX_PRINTED) throw new Error(`it has ${invalid} invalid entries in total. Check its format`)
  } catch (error) {
    if (error instanceof ExitError) throw error
    fail(error)
  }
}

function newPin({ source, options, placement, keepsFactors }: ImportRun, { original, ...pin }: SourcePin): Pin {
  const { replicationFactorMin = 0, replicationFactorMax = 0 } = original ?? {}
  return {
    ...emptyPin(pin.cid),
    ...pin,
    ...(keepsFactors && { replicationFactorMin, replicationFactorMax }),
    ...options,
    metadata: { ...metadataFor(pin, source.label), ...options.metadata, ...placement.metadata }
  }
}

/** Describes the options of a source that a new pin does not get. @param placed - the metadata of `--policy` */
function droppedOptions({ metadata, original }: SourcePin, placed: Readonly<Record<string, string>>): string[] {
  const policy = metadata?.[POLICY_KEY]
  return [
    original !== undefined && original.expireAt.seconds > 0 && `the expiry ${shortTime(original.expireAt)}`,
    Boolean(policy) && policy !== placed[POLICY_KEY] && `the policy ${JSON.stringify(policy)}`,
    original?.type === 'meta-pin' && 'the sharding'
  ].filter((text) => text !== false)
}

async function* inStrongestMode({ listed }: ImportRun, pins: Spool): AsyncGenerator<Pin, void, void> {
  for await (const pin of pins) if (listed.get(pin.cid.bytes) === MODES[pin.mode]) yield pin
}
