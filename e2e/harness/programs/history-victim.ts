// Compacts a replica, then joins the base of a second one, while it pins and unpins. Kills itself during the given step
// of the given phase. Without a phase, the second replica joins its base in turn. Prints the number of steps per phase.
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { writeSync } from 'node:fs'
import { levelDatastore } from '@ipfs-cluster/datastore'
import type { BaseChunk, BaseRequest, DeltaListener, DeltaSource, MerkleCrdt } from '@ipfs-cluster/merkle-crdt'
import { PEER_B, pinOf, testReplica } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import type { TestReplica } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { rawCid } from '../cids.ts'
import { LONG_HISTORY } from '../history.ts'

/** Milliseconds from the start of a step to the kill, in which another thread writes. */
const MAX_KILL_DELAY = 2

const [victimStore = '', providerStore = '', fatalPhase, fatalStep] = process.argv.slice(2)
const steps: Record<string, number> = {}
let phase = 'start'
let changes = Promise.resolve()

/** Stands in for the network. The other replica has deleted all its blocks. */
class Link implements DeltaSource {
  readonly #other: () => MerkleCrdt
  #listener: DeltaListener | undefined

  constructor(other: () => MerkleCrdt) {
    this.#other = other
  }

  announce = (): void => this.#listener?.onHeads(this.#other().heads, PEER_B)
  rangeProviders = (): string[] => [PEER_B]
  getHistory: NonNullable<DeltaSource['getHistory']> = (_, cids) => this.#other().history.report(cids)

  async getBlock(_: string, { signal }: { signal: AbortSignal }): Promise<never> {
    if (!signal.aborted) await once(signal, 'abort')
    throw signal.reason
  }

  async *getBase(_: string, request: BaseRequest, options: { signal: AbortSignal }): AsyncGenerator<BaseChunk> {
    phase = 'transfer'
    yield* this.#other().history.base(request, options)
    phase = 'join'
  }

  subscribe(listener: DeltaListener): () => void {
    this.#listener = listener
    return () => {}
  }
}

function open(location: string, deltas: Link): TestReplica {
  // The small buffer makes LevelDB write and merge tables as well.
  const datastore = levelDatastore({ location, writeBufferSize: 256 * 1024 })
  return testReplica({ history: LONG_HISTORY }, { datastore, deltas })
}

function print(line: string): void {
  writeSync(1, `${line}\n`)
}

function step<T>(started: T): T {
  const count = (steps[phase] ?? 0) + 1
  steps[phase] = count
  if (phase === fatalPhase && count === Number(fatalStep)) {
    print(`killed ${phase}`)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Math.random() * MAX_KILL_DELAY)
    process.kill(process.pid, 'SIGKILL')
  }
  if (count % 3 === 1) changes = changes.then(change)
  return started
}

/** The removed pin may have come from the base that is being applied. */
async function change(): Promise<void> {
  const added = pinOf(rawCid(randomUUID()))
  await victim.consensus.logPin(added)
  print(`pinned ${added.cid.toString()}`)
  const name = `${phase === 'join' ? 'provider' : 'shared'} ${Math.floor(Math.random() * 300)}`
  const removed = await victim.consensus.state.get(rawCid(name))
  if (removed === undefined) return
  print(`unpinning ${removed.cid.toString()}`)
  await victim.consensus.logUnpin(removed)
  print(`unpinned ${removed.cid.toString()}`)
}

// The timers of a replica do not keep the process alive.
const keepAlive = setInterval(() => {}, 1000)
const toProvider: Link = new Link(() => provider.consensus.set)
const toVictim: Link = new Link(() => victim.consensus.set)
const victim = open(victimStore, toProvider)
const provider = open(providerStore, toVictim)
await provider.start()
await victim.start()

const { datastore } = victim
const { set } = victim.consensus
const original = { batch: datastore.batch.bind(datastore), reclaim: datastore.reclaim!.bind(datastore) }
datastore.reclaim = (range) => step(original.reclaim(range))
datastore.batch = (writes, options) => {
  const block = writes.find(({ key }) => key.startsWith(set.keys.blocks))
  const isPruning = block?.type === 'del' || writes.some(({ key }) => key === set.keys.baseRoot)
  if (phase === 'fold' && isPruning) phase = 'prune'
  const written = original.batch(writes, options)
  return block?.type === 'put' || writes.length === 0 ? written : step(written)
}

phase = 'join'
await set.settled()
phase = 'fold'
await set.compact()
phase = 'connect'
toProvider.announce()
await set.settled()
Object.assign(datastore, original)
await changes

if (fatalPhase === undefined) {
  await set.compact()
  toVictim.announce()
  await provider.consensus.set.settled()
}
await Promise.all([victim.stop(), provider.stop()])
clearInterval(keepAlive)
print(`steps ${JSON.stringify(steps)}`)
