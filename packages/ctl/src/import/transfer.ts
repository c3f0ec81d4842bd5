import { cidToText, ClusterError, plainReason, withHint } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { TransportError } from '@ipfs-cluster/client'
import { inBatches, messageOf } from '@ipfs-cluster/runtime'
import pMap from 'p-map'
import type { Gateway } from './gateway.ts'
import type { ImportRun } from './interface.ts'
import { changesIfListed, covers, isImported, isListedBy } from './ownership.ts'

/** Maximum number of pins in memory, and in one batch request. */
export const BATCH_SIZE = 1000

/** Creates, updates and retries pins. The failure of one pin is reported, and does not stop the others. */
export async function transfer(run: ImportRun, pins: AsyncIterable<Pin>, total: number): Promise<void> {
  const { destination, report, concurrency } = run
  const canBatch = destination.isExtended && run.gateway === undefined && !run.isDryRun
  let done = 0
  const advance = (count: number): void => {
    done += count
    report.progress('Importing', done, total)
  }
  advance(0)
  for await (const batch of inBatches(pins, BATCH_SIZE, () => 1)) {
    const remaining = canBatch ? await createInBatch(run, batch) : batch
    advance(batch.length - remaining.length)
    await pMap(remaining, (pin) => transferOne(run, pin).then(() => advance(1)), { concurrency })
  }
}

/** @returns the pins that exist already, including those that were created after the inventory */
async function createInBatch(run: ImportRun, batch: readonly Pin[]): Promise<Pin[]> {
  const { absent = [], existing = [] } = Object.groupBy(batch, ({ cid }) =>
    run.inventory.has(cid) ? 'existing' : 'absent'
  )
  if (absent.length === 0) return existing
  for (const [wanted, { pin, error, errorCode }] of await run.destination.createAll(absent)) {
    if (error !== undefined) fail(run, wanted, error.message, errorCode)
    else if (pin !== undefined && isListedBy(pin, run.source.label)) run.report.record('added', pin)
    else existing.push(wanted)
  }
  return existing
}

async function transferOne(run: ImportRun, wanted: Pin): Promise<void> {
  // The inventory can be hours old, so the pin is read again. If that fails, the peer is unavailable and the import
  // ends.
  const existing = run.isDryRun && !run.inventory.has(wanted.cid) ? undefined : await run.destination.get(wanted.cid)
  try {
    if (existing !== undefined) return await update(run, wanted, existing)
    if (!run.isDryRun)
      await (run.gateway === undefined ? run.destination.put(wanted) : upload(run, run.gateway, wanted))
    run.report.record('added', wanted)
  } catch (error) {
    if (error instanceof ExitError) throw error
    fail(run, wanted, reasonOf(error), error instanceof ClusterError ? error.code : undefined)
  }
}

async function upload(run: ImportRun, gateway: Gateway, pin: Pin): Promise<void> {
  const { destination } = run
  // An upload always pins recursively, so a direct pin needs a second request.
  const noPin = pin.mode === 'direct'
  if (noPin && !destination.isOperator) throw new Error('the role "user" cannot create direct pins. Ask an operator')
  async function* unlessPinned(car: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    yield* counted(run, car)
    // The end of the upload would overwrite a pin that was created during the download, so the upload fails first.
    if ((await destination.get(pin.cid)) !== undefined)
      throw new Error('another client pinned this CID during the download. Run the command again')
  }
  const peers = await gateway.fetch(pin, (car) => destination.upload(unlessPinned(car), { ...pin, noPin }))
  if (noPin) await destination.put({ ...pin, userAllocations: peers })
}

async function update(run: ImportRun, wanted: Pin, existing: Pin): Promise<void> {
  const { destination, gateway, placement, report, isDryRun } = run
  if (!isImported(existing) && !covers(existing, wanted.mode)) {
    throw new Error(
      existing.type === 'pin'
        ? `the cluster has a direct pin that no import created. Make it recursive with "pin set --mode recursive ${cidToText(existing.cid)}"`
        : 'this CID is a shard or a cluster DAG in this cluster. Import the root of the content instead'
    )
  }
  const changes = changesIfListed(existing, run.source.label, wanted.mode)
  const shortfall = changes?.mode === undefined ? run.inventory.shortfall(wanted.cid) : 'pending'
  let pin = existing
  if (changes !== undefined) {
    if (!isDryRun) pin = await destination.change(pin, changes)
    report.record('updated', pin)
  }
  // An earlier upload does not count as a source, because its blocks are missing after a restore.
  const hasSource = gateway === undefined && !lacksOrigins(pin, wanted)
  const needsContent = shortfall === 'missing' || (shortfall === 'pending' && !hasSource)
  if (needsContent && pin.type === 'pin') {
    if (!isDryRun) pin = await retry(run, wanted, pin)
    report.record('retried', pin)
  }
  // The placement is a request of its own, and comes last. If it is refused, a pruned pin still loses its expiry.
  const refusal = await placement.refusalOf(pin)
  if (refusal !== undefined) throw new Error(refusal)
  const placed = placement.changesFor(pin)
  if (placed === undefined) return
  if (!isDryRun) report.warn(await destination.change(pin, placed))
  if (changes === undefined) report.record('updated', pin)
}

/** @returns the pin with its new origins */
async function retry(run: ImportRun, wanted: Pin, pin: Pin): Promise<Pin> {
  const { destination, gateway } = run
  const { origins } = wanted
  await gateway?.fetch(pin, (car) => destination.supply(counted(run, car), pin))
  let current = await destination.get(pin.cid)
  // The addresses of the source may have changed, so the origins of an imported pin are updated.
  if (current !== undefined && isImported(current) && origins?.length)
    current = await destination.change(current, { origins })
  else if (current !== undefined && gateway === undefined && lacksOrigins(current, wanted))
    current = await destination.change(current, { origins: [...(origins ?? []), ...(current.origins ?? [])] })
  await destination.recover(pin)
  return current ?? pin
}

/** True if the source lists origins, but the existing pin includes none of them, as after a restore. */
function lacksOrigins({ origins: own }: Pin, { origins }: Pin): boolean {
  return Boolean(origins?.length) && origins?.some((origin) => own?.includes(origin)) !== true
}

async function* counted({ report }: ImportRun, car: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const bytes of car) {
    report.counts.bytes += bytes.length
    yield bytes
  }
}

function fail({ failed, report, factorHint }: ImportRun, pin: Pin, message: string, code: string | undefined): void {
  failed.add(pin.cid.bytes)
  report.fail(withHint(message, factorHint({ code, message })), { pin })
}

/**
 * Returns the message of an error. Unwraps an error of the uploaded stream, which the client would attribute to the
 * peer.
 */
function reasonOf(error: unknown): string {
  const isWrapper = error instanceof TransportError && error.code === 'ERR_UNREADABLE' && error.cause !== undefined
  return isWrapper ? reasonOf(error.cause) : plainReason(messageOf(error))
}
