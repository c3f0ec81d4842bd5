import { createHash } from 'node:crypto'
import {
  ACCEPTED_LOSS_FEATURE,
  BACKUP_FORMAT,
  BackupEntry,
  BackupFooter,
  BackupHeader,
  cidToText,
  ClusterError,
  isReleased,
  quote,
  Time,
  VERSION
} from '@ipfs-cluster/api'
import type { BackupContent, PeerId, Pin, RestoreResult } from '@ipfs-cluster/api'
import { inBatches, messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import pMap from 'p-map'
import type { Consensus } from '../../consensus/index.ts'
import { SIZES } from '../../consensus/records/index.ts'
import { isNodeUnreachable } from '../../ipfs/index.ts'
import { asBackup } from '../../legacy/records-export.ts'
import type { RemovalGate } from '../../members/removal-gate.ts'
import type { Facts } from '../../members/trust/facts.ts'
import { keyToText, pinKey } from '../../state/codec/index.ts'
import { asRequested, isChildPin, isRequested, Ledger, listViews, policyNameOf } from '../../state/index.ts'
import type { LedgerStore, PinState, PinView } from '../../state/index.ts'
import type { Version } from '../aliases/version.ts'
import type { AliasTable } from '../aliases/index.ts'
import type { Pinning } from '../pin/pinning.ts'
import type { ChildPins } from '../pin/sharded/child-pins.ts'
import type { PinRequests } from '../requests/index.ts'
import { BACKUP_KINDS, IPNS_KINDS } from './record-kinds.ts'
import { Restore } from './restore.ts'
import type { BackupLine, RestoreComponents, RestoreInit } from './restore.ts'

const REQUESTS_PER_ENTRY = 100
const MAX_WARNINGS = 10

/** The number of CIDs whose requests and shards are read at once. */
const CONCURRENCY = 16

const NO_ENTRY: BackupEntry = BackupEntry.fromJSON({})

export interface BackupsComponents extends RestoreComponents {
  peerId: PeerId
  datastore: LedgerStore
  facts: Pick<Facts, 'current' | 'unsupported'>
  consensus: Pick<Consensus, 'caughtUp' | 'hasLoss'>
  state: RestoreComponents['state'] & Pick<PinState, 'getStored' | 'listLines'>
  pinning: RestoreComponents['pinning'] & Pick<Pinning, 'checkWritable'>
  removalGate: Pick<RemovalGate, 'now' | 'sync' | 'whyOutdated' | 'whyNoMajority'>
  childPins: Pick<ChildPins, 'pinsOf' | 'restore'>
  requests: Pick<PinRequests, 'exclusively' | 'ofOwners'>
  table: Pick<AliasTable, 'names' | 'history' | 'ipns' | 'rules'>
}

/** The counts of a running backup. */
interface Run extends AbortOptions, Omit<BackupFooter, 'sha256' | 'source'> {}

/** Creates and restores backups of the pinset and the records. See `ClusterBackup` for the methods. */
export class Backups {
  readonly #components: BackupsComponents

  constructor(components: BackupsComponents) {
    this.#components = components
  }

  /** @param options - `hasKeys` includes the IPNS keys */
  async *create({ signal, hasKeys }: AbortOptions & { hasKeys: boolean }): AsyncGenerator<string> {
    const { peerId: peer, consensus, records, facts, removalGate } = this.#components
    // The backup would lack the records that this release does not support.
    if (facts.unsupported !== undefined)
      throw new ClusterError('ERR_PEER_EXCLUDED', `cannot create a backup: ${facts.unsupported.reason}`)
    const hasLoss = async (): Promise<boolean> => (await records.hasLoss()) || (await consensus.hasLoss?.()) === true
    const reason = (await this.#whyOutdated({ signal })) ?? ((await hasLoss()) ? 'this peer has lost data' : undefined)
    if (reason !== undefined) throw notSynced('create', reason)
    const run: Run = { signal, pins: 0, records: 0, warnings: [] }
    if (removalGate.whyNoMajority !== undefined)
      warn(run, `recent changes may be missing: ${removalGate.whyNoMajority}`)
    if (!hasKeys && this.#components.table.ipns.names().length > 0)
      warn(run, 'the IPNS keys of the aliases are missing. To include them, use a token with the scope "full"')
    const { table } = this.#components
    const omitted = [...(await records.unknownKinds()), ...table.names().filter((name) => table.rules.hasUnknown(name))]
    for (const name of omitted)
      warn(run, `${quote(name)} has data of a newer version than ${VERSION}, which is missing. Use an upgraded peer`)
    // A backup contains no accepted losses, so it does not require that feature.
    const { [ACCEPTED_LOSS_FEATURE]: _unused, ...requiredFeatures } = facts.current.requiredFeatures
    const format = { backup: BACKUP_FORMAT, version: VERSION, requiredFeatures }
    const header = BackupHeader.toLine({ ...format, created: Time.now(), peer, heads: [...records.heads] })
    const hash = createHash('sha256').update(header)
    yield header
    for await (const entries of this.#entries(run, hasKeys)) {
      const text = entries.map((entry) => BackupEntry.toLine({ ...NO_ENTRY, ...entry })).join('')
      hash.update(text)
      if (text !== '') yield text
    }
    const datastoreId = await new Ledger(this.#components.datastore, 'backup').id()
    yield BackupFooter.toLine({ ...run, sha256: hash.digest('hex'), source: `${peer} ${datastoreId}` })
  }

  async *restore(lines: AsyncIterable<BackupLine>, options: RestoreInit): AsyncGenerator<RestoreResult> {
    // Only an up-to-date peer restores. Otherwise, a record that only this peer lacks would be restored, and compete
    // with its newer value.
    const reason = (await this.#whyOutdated(options)) ?? this.#components.removalGate.whyNoMajority
    if (reason !== undefined) throw notSynced('restore', reason)
    const { requiredFeatures } = this.#components.facts.current
    yield* new Restore(this.#components, { ...options, requiredFeatures }).run(asBackup(lines))
  }

  async #whyOutdated(options: AbortOptions): Promise<string | undefined> {
    const { consensus, pinning, removalGate, records } = this.#components
    pinning.checkWritable()
    await Promise.all([consensus.caughtUp?.(options), records.caughtUp(options)])
    await removalGate.sync(options)
    const reason = await removalGate.whyOutdated(options)
    if (reason !== undefined || !records.isInUse) return reason
    return (await records.waitUntilComplete(options)) ? undefined : 'this peer may lack changes to the records'
  }

  async *#entries(run: Run, hasKeys: boolean): AsyncGenerator<Partial<BackupEntry>[]> {
    const { state, records, table } = this.#components
    for (const kind of BACKUP_KINDS.filter((each) => hasKeys || !IPNS_KINDS.includes(each)))
      for await (const batch of records.entries(kind, run)) {
        run.records += batch.length
        yield batch.map(({ key, value }) => ({ key, value: Buffer.from(value).toString() }))
      }
    for await (const batch of listViews(state, { signal: run.signal })) yield await this.#pinEntries(batch, run)
    for await (const keys of records.index.requestedKeys(run)) {
      const pinned = new Set((await state.getStored(keys, run)).map(({ key }) => key))
      for (const key of keys) if (!pinned.has(key)) yield await this.#withRequests(key, {})
    }
    for (const name of table.names()) {
      const { versions, rules } = table.history(name)
      const contents = await pMap(versions, (each) => this.#version(each, run), { concurrency: CONCURRENCY })
      // The alias may have been removed meanwhile, so an alias without versions is skipped.
      if (contents.length > 0) yield [{ versions: contents, rules }]
    }
  }

  async #pinEntries(batch: readonly PinView[], run: Run): Promise<Partial<BackupEntry>[]> {
    const { records } = this.#components
    const keys = batch.map(({ key }) => key)
    const [sizes, owned] = await Promise.all([records.getMany(SIZES, keys), records.index.filterRequested(keys)])
    const entriesOf = async (view: PinView, i: number): Promise<Partial<BackupEntry>[]> => {
      const { key } = view
      const pin = readPin(view, run)
      if (pin === undefined) return owned.has(key) ? this.#withRequests(key, {}) : []
      if (isChildPin(pin) || (isReleased(pin) && !owned.has(key))) return []
      run.pins++
      const content = { pin, size: sizes[i]?.bytes, shards: await this.#shardsOf(pin, run) }
      const entries = owned.has(key) ? await this.#withRequests(key, content) : []
      // A pin that only aliases own is stored with them.
      return entries.length > 0 || (owned.has(key) && isRequested(pin)) ? entries : [content]
    }
    return (await pMap(batch, entriesOf, { concurrency: CONCURRENCY })).flat()
  }

  /** The entries for the live requests of users. */
  async #withRequests(key: string, content: Partial<BackupContent>): Promise<Partial<BackupEntry>[]> {
    const entries: Partial<BackupEntry>[] = []
    for await (const batch of inBatches(this.#components.requests.ofOwners(key), REQUESTS_PER_ENTRY, () => 1)) {
      const requests = batch.filter(({ alias, failure }) => alias === undefined && failure === '')
      if (requests.length > 0) entries.push({ ...content, requests })
    }
    return entries
  }

  /**
   * Returns the backup of an alias version. A failed version is included, because it keeps older ones from going live.
   */
  async #version(version: Version, run: Run): Promise<BackupContent> {
    const { state, records } = this.#components
    const pin = version.failure === '' ? await state.get(version.cid, run) : undefined
    return {
      pin: pin && asRequested(pin, policyNameOf(pin)),
      shards: pin === undefined ? [] : await this.#shardsOf(pin, run),
      size: (await records.get(SIZES, pinKey(version.cid)))?.bytes,
      requests: [version]
    }
  }

  /** Returns the child pins of a sharded pin, with the cluster DAG first. */
  async #shardsOf(pin: Pin, run: Run): Promise<Pin[]> {
    if (pin.type !== 'meta-pin') return []
    try {
      return (await Array.fromAsync(this.#components.childPins.pinsOf(pin, { signal: run.signal }))).reverse()
    } catch (err) {
      if (run.signal?.aborted === true || (err instanceof Error && isNodeUnreachable(err.cause))) throw err
      warn(run, `${cidToText(pin.cid)} can only be restored as replicas: ${messageOf(err)}`)
      return []
    }
  }
}

function readPin(view: PinView, run: Run): Pin | undefined {
  try {
    return view.decode({ lazyCid: true })
  } catch (err) {
    warn(run, `skipped the unreadable pin ${keyToText(view.key)}: ${messageOf(err)}. Pin it again, or remove it`)
    return undefined
  }
}

function warn({ warnings }: Run, text: string): void {
  if (warnings.length < MAX_WARNINGS) warnings.push(text)
  else warnings[MAX_WARNINGS] = 'further warnings were omitted'
}

function notSynced(verb: string, reason: string): ClusterError {
  return new ClusterError(
    'ERR_NOT_SYNCED',
    `cannot ${verb} a backup: ${reason}. Use another peer, or run "ipfs-cluster-ctl health checks"`
  )
}
