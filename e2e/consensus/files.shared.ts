/**
 * The steps in the documentation of the Go release (https://ipfscluster.io/documentation) that copy, move or delete files
 * of a peer, each named with its page.
 */
import { expect } from '@jest/globals'
import { appendFileSync, cpSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { rawCid } from '../harness/cids.ts'
import type { TestCluster } from '../harness/cluster.ts'
import { emptyTrash } from '../harness/garbage.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { ipfsPins, pin, pinMany, pinnedCids, unpin } from '../harness/pins.ts'
import { until } from '../harness/until.ts'

const STORES = ['raft', 'leveldb', 'pebble', 'badger3', 'badger'] as const

/** Raft, or the datastore of a CRDT peer. */
type Store = (typeof STORES)[number]

interface Context {
  readonly store: Store
  /** Creates a peer without starting it. */
  readonly make: (store?: Store) => Promise<Peer>
}

type Step = (context: Context) => Promise<void>

/** The messages of both releases for a change that has met an election. */
const ELECTION_ERROR = /waiting for leader|not the leader|leadership (lost|transfer)/

const BOTH = ['raft', 'leveldb'] as const

/** Name, kinds of peers, and the step with its assertions. */
export const FILE_STEPS: readonly (readonly [string, readonly Store[], Step])[] = [
  ['guides/consensus: keep only the data directory', STORES, keepOnlyData],
  ['guides/backups: remove the data directory', STORES, removeData],
  ['guides/backups: restore a copy of the data directory', BOTH, restoreCopy],
  ['guides/backups: export from the data directory of a lost peer', BOTH, salvage],
  ['guides/backups: import an export of the other consensus', BOTH, changeConsensus],
  ['sharness t0052: switch the consensus with init --force', BOTH, switchConsensus],
  ['guides/backups: import on all peers', BOTH, importOnAll],
  ['guides/backups: run state cleanup', BOTH, cleanUp],
  ['guides/backups: rotate and restore raft.old.N', ['raft'], rotate],
  ['guides/backups: recover an unhealthy cluster', BOTH, recover],
  ['guides/troubleshooting: clean a peer and bootstrap it again', BOTH, rejoin],
  ['guides/peerset: remove a peer, and leave on shutdown', ['raft'], leave],
  ['deployment/bootstrap: bootstrap a peer that has other data', ['raft'], bootstrapWithData],
  ['deployment/bootstrap: copy service.json and fill the peerstore', ['leveldb'], fillPeerstore],
  ['deployment/automations: move the peer directory, then delete it', BOTH, moveAndDelete]
]

/** @param bins - directory of the programs */
export function contextOf(cluster: TestCluster, bins: string, store: Store): Context {
  const env = { CLUSTER_PEERWATCHINTERVAL: '1s', CLUSTER_RAFT_WAITFORLEADERTIMEOUT: '2m' }
  return {
    store,
    make: (kind = store) => cluster.make(bins, { init: [kind === 'raft' ? '--consensus' : '--datastore', kind], env })
  }
}

/** A container whose peer directory comes from its image, with a volume for the data. */
export async function keepOnlyData({ make, store }: Context): Promise<void> {
  const peer = await make()
  const volume = useVolume(peer, store)
  const image = join(peer.directory, 'image')
  replace(at(peer), image)
  const cids = await startWithPins(peer)
  // Go's CRDT datastores do not sync each write.
  await (store === 'raft' ? peer.kill() : peer.stop())
  replace(image, at(peer))
  renameSync(volume, join(peer.directory, 'kept'))
  rmSync(join(volume, '..'), { recursive: true })
  replace(join(peer.directory, 'kept'), volume)
  await peer.start()
  await expectPins([peer], cids)
}

async function removeData({ make, store }: Context): Promise<void> {
  const peer = await make()
  const data = store === 'raft' || store === 'leveldb' ? at(peer, store) : useVolume(peer, store)
  const cids = await startWithPins(peer)
  await until(async () => new Set(await ipfsPins(peer.ipfsRpc)).isSupersetOf(new Set(cids)))
  await peer.stop()
  rmSync(data, { recursive: true })
  // docs/differences.md: a lone peer starts only after the operator has accepted the loss.
  if (peer.bins === OUR_BINS) await state(peer, 'cleanup', '-f')
  await peer.start()
  await expectPins([peer], [await pinOne(peer)])
  await emptyTrash(peer)
  expect(await ipfsPins(peer.ipfsRpc)).toEqual(expect.arrayContaining(cids))
}

async function restoreCopy({ make, store }: Context): Promise<void> {
  const peer = await make()
  const cids = await startWithPins(peer)
  await peer.stop()
  replace(at(peer, store), join(peer.directory, 'backup'))
  await startWithPins(peer, 'later')
  await peer.kill()
  replace(join(peer.directory, 'backup'), at(peer, store))
  // docs/differences.md: this accepts an older directory.
  if (peer.bins === OUR_BINS) rmSync(at(peer, 'stores.json'))
  await peer.start()
  await expectPins([peer], cids)
}

async function salvage({ make, store }: Context): Promise<void> {
  const lost = await make()
  const fresh = await make()
  const cids = await startWithPins(lost)
  await lost.stop()
  replace(at(lost, store), at(fresh, store))
  await importInto(fresh, await state(fresh, 'export'))
  await fresh.start()
  await expectPins([fresh], cids)
}

async function changeConsensus({ make, store }: Context): Promise<void> {
  const from = await make(store === 'raft' ? 'leveldb' : 'raft')
  const to = await make()
  const cids = await startWithPins(from)
  await from.stop()
  await importInto(to, await state(from, 'export'))
  await to.start()
  await expectPins([to], cids)
}

export async function switchConsensus({ make, store }: Context): Promise<void> {
  const peer = await make()
  const [old, other] = store === 'raft' ? ['raft', 'crdt'] : ['crdt', 'raft']
  const init = async (...flags: string[]): Promise<string> => {
    await peer.stop()
    const { code, stderr } = await peer.service(['init', '--force', '--datastore', 'leveldb', ...flags])
    expect(code).toBe(0)
    return stderr
  }
  const cids = await startWithPins(peer)
  await until(async () => new Set(await ipfsPins(peer.ipfsRpc)).isSupersetOf(new Set(cids)))
  await init('--consensus', other)
  await peer.start()
  await expectPins([peer], [await pinOne(peer)])
  await emptyTrash(peer)
  expect(await ipfsPins(peer.ipfsRpc)).toEqual(expect.arrayContaining(cids))
  await init('--consensus', old)
  await peer.start()
  await expectPins([peer], cids)
  if (peer.bins !== OUR_BINS) return

  const warning = await init('--consensus', other)
  await peer.start()
  expect(peer.daemon.stderr).toContain('is kept but not used')
  await peer.stop()
  for (const [, command = ''] of warning.matchAll(/"ipfs-cluster-service -c \S+ state (.+?)"/g))
    await state(peer, ...command.replace('import', 'import -f').split(' '))
  await peer.start()
  await expectPins([peer], cids)
  if (other === 'crdt') return
  // Without the flag, the default is not a decision.
  await init()
  await expect(peer.start()).rejects.toThrow('is stored for Raft')
}

/** The peers are one cluster again without `--bootstrap`. */
export async function importOnAll(context: Context): Promise<void> {
  const { first, second, cids } = await startTwo(context)
  for (const peer of [second, first]) await peer.stop()
  const pinset = await state(first, 'export')
  for (const peer of [first, second]) await importInto(peer, pinset)
  await Promise.all([first.start(), second.start()])
  await expectPins([first, second], [...cids, await pinOne(first)])
}

async function cleanUp({ make }: Context): Promise<void> {
  const peer = await make()
  await startWithPins(peer)
  await peer.stop()
  const files = (): string[] =>
    ['service.json', 'identity.json', 'peerstore'].map((name) => readFileSync(at(peer, name), 'utf8'))
  const before = files()
  await state(peer, 'cleanup', '-f')
  expect(files()).toEqual(before)
  expect(await state(peer, 'export')).toBe('')
}

async function rotate({ make }: Context): Promise<void> {
  const peer = await make()
  peer.env.CLUSTER_RAFT_BACKUPSROTATE = '2'
  const rounds: string[][] = []
  for (const label of ['first', 'second', 'third']) {
    rounds.push(await startWithPins(peer, label))
    await peer.stop()
    await state(peer, 'cleanup', '-f')
  }
  expect(raftDirectories(peer)).toEqual(['raft.old.0', 'raft.old.1'])
  renameSync(at(peer, 'raft.old.1'), at(peer, 'raft'))
  await peer.start()
  await expectPins([peer], rounds[1] ?? [])
}

async function recover(context: Context): Promise<void> {
  const { first, second, cids } = await startTwo(context)
  await second.kill()
  await first.stop()
  const pinset = await state(first, 'export')
  for (const peer of [first, second]) await state(peer, 'cleanup', '-f')
  // Otherwise, both releases import its peers as members.
  rmSync(at(first, 'peerstore'))
  await importInto(first, pinset)
  await first.start()
  cids.push(await pinOne(first))
  await bootstrap(second, first)
  await expectPins([first, second], cids)
}

async function rejoin(context: Context): Promise<void> {
  const { first, second, cids } = await startTwo(context)
  await bootstrap(await context.make(), first)
  await second.stop()
  await state(second, 'cleanup', '-f')
  cids.push(await pinOne(first))
  await bootstrap(second, first)
  await expectPins([second], cids)
}

async function leave(context: Context): Promise<void> {
  const { first, second, cids } = await startTwo(context)
  const third = await context.make()
  third.env.CLUSTER_LEAVEONSHUTDOWN = 'true'
  await bootstrap(third, first)
  await expectPins([third], cids)
  expect(await first.ctl('peers', 'rm', second.id)).toMatchObject({ code: 0 })
  await second.daemon.exited
  await third.stop()
  const notCleaned = [second, third].filter((peer) => raftDirectories(peer).includes('raft'))
  expect(notCleaned.map(({ daemon }) => daemon.stderr)).toEqual([])
  await expectPins([first], [...cids, await pinOne(first)])
}

async function bootstrapWithData({ make }: Context): Promise<void> {
  const first = await make()
  const second = await make()
  const cids = await startWithPins(first)
  await startWithPins(second, 'other')
  await second.stop()
  await bootstrap(second, first)
  await expectPins([first, second], cids)
  expect(raftDirectories(second)).toEqual(['raft', 'raft.old.0'])
}

async function fillPeerstore({ make }: Context): Promise<void> {
  const first = await make()
  const second = await make()
  const cids = await startWithPins(first)
  cpSync(at(first, 'service.json'), at(second, 'service.json'))
  appendFileSync(at(second, 'peerstore'), `${first.swarmAddress.replace('/p2p/', '/ipfs/')}\n`)
  await second.start()
  await expectPins([second], cids)
}

async function moveAndDelete({ make, store }: Context): Promise<void> {
  const peer = await make()
  const cids = await startWithPins(peer)
  await peer.stop()
  const moved = join(peer.directory, 'moved')
  renameSync(at(peer), moved)
  peer.env.IPFS_CLUSTER_PATH = moved
  await peer.start()
  await expectPins([peer], cids)
  await peer.stop()
  rmSync(moved, { recursive: true })
  await peer.service(['init', '--consensus', store === 'raft' ? 'raft' : 'crdt'])
  expect(await state(peer, 'export')).toBe('')
}

/** Configures a data directory outside the peer directory, and returns it. */
function useVolume(peer: Peer, store: Store): string {
  const volume = join(peer.directory, 'mnt', 'volume')
  const setting = `"${store === 'raft' ? 'data_folder' : 'folder'}": ${JSON.stringify(volume)}`
  const text = readFileSync(at(peer, 'service.json'), 'utf8')
  writeFileSync(at(peer, 'service.json'), text.replace(`"${store}": {`, `$&${setting},`))
  return volume
}

/** Starts a peer, and returns the pins that remain of some pins and an unpin. */
async function startWithPins(peer: Peer, label = 'pin'): Promise<string[]> {
  await peer.start()
  const [removed = '', ...cids] = await pinMany(peer, label, 4)
  await unpin(peer, removed)
  return cids
}

async function startTwo({ make }: Context): Promise<{ first: Peer; second: Peer; cids: string[] }> {
  const first = await make()
  const second = await make()
  const cids = await startWithPins(first)
  await bootstrap(second, first)
  // A Go peer exports its last snapshot, which it saves only if a pin follows the last membership change.
  cids.push(await pinOne(first, 'after the join'))
  await expectPins([second], cids)
  return { first, second, cids }
}

async function bootstrap(peer: Peer, to: Peer): Promise<void> {
  await peer.start('ready', ['--bootstrap', to.swarmAddress])
}

/** Retries after the errors of an election, which a busy machine can cause. */
async function pinOne(peer: Peer, label = 'one more'): Promise<string> {
  const cid = rawCid(label).toString()
  await until(() =>
    pin(peer, cid).then(
      () => true,
      (error: Error) => {
        if (!ELECTION_ERROR.test(error.message)) throw error
        return false
      }
    )
  )
  return cid
}

async function expectPins(peers: readonly Peer[], cids: readonly string[]): Promise<void> {
  for (const peer of peers)
    await until(async () => (await pinnedCids(peer)).symmetricDifference(new Set(cids)).size === 0)
}

async function state(peer: Peer, ...args: string[]): Promise<string> {
  const outcome = await peer.service(['state', ...args])
  expect(outcome).toMatchObject({ code: 0 })
  return outcome.stdout
}

async function importInto(peer: Peer, pinset: string): Promise<void> {
  expect(await peer.service(['state', 'import', '-f'], pinset)).toMatchObject({ code: 0 })
}

function at(peer: Peer, name = ''): string {
  return join(peer.directory, 'peer', name)
}

function raftDirectories(peer: Peer): string[] {
  return readdirSync(at(peer))
    .filter((name) => name.startsWith('raft'))
    .sort()
}

function replace(from: string, to: string): void {
  rmSync(to, { recursive: true, force: true })
  cpSync(from, to, { recursive: true })
}
