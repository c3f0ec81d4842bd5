import { execFileSync } from 'node:child_process'
import { randomBytes, randomUUID, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { closeSync, mkdtempSync, openSync, readdirSync, readFileSync, rmSync, writeFileSync, writeSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { expect } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { rawCid } from '../harness/cids.ts'
import { Follower } from '../harness/follower.ts'
import { storeOf } from '../harness/history.ts'
import type { Peer } from '../harness/peer.ts'
import { ipfsPins } from '../harness/pins.ts'
import type { Outcome } from '../harness/process.ts'
import { childOf } from '../harness/processes.ts'
import { Publisher, templateOf } from '../harness/publisher.ts'
import { RAFT_ENV, startAsRaftPeerset } from '../harness/raft.ts'
import { until } from '../harness/until.ts'
import type { SeverityTestbed } from './severity-testbed.shared.ts'

const DAY = 86_400_000

/**
 * Causes an event in a healthy cluster, and returns when it has taken effect.
 *
 * @param undo - takes the steps that make the cluster healthy again
 */
type Produce = (testbed: SeverityTestbed, undo: AsyncDisposableStack) => Promise<unknown>

export interface SeverityEvent {
  /** As in the table of the monitoring guide. */
  readonly event: string
  readonly severity: 'ok' | 'warning' | 'critical'
  /** The health check and the alert that report a harmful event. */
  readonly cause?: { readonly check: string; readonly alert: string }
  /** True if the commands that the check recommends end the event. @default false */
  readonly isClearedByAdvice?: boolean
  readonly produce: Produce
}

/** Events that share a cluster. */
export interface SeverityGroup {
  readonly cluster: string
  readonly start: (testbed: SeverityTestbed) => Promise<void>
  readonly events: readonly SeverityEvent[]
}

const ok = (event: string, produce: Produce): SeverityEvent => ({ event, severity: 'ok', produce })
const harmful =
  (severity: SeverityEvent['severity']) =>
  (event: string, check: string, alert: string, produce: Produce): SeverityEvent => ({
    event,
    severity,
    cause: { check, alert: `IpfsCluster${alert}` },
    produce
  })
const warning = harmful('warning')
const critical = harmful('critical')
const cleared = (event: SeverityEvent): SeverityEvent => ({ ...event, isClearedByAdvice: true })

/** `severity.system.test.ts` produces these events, and `alert-scenarios.test.ts` compares them with the guide. */
export const SEVERITY_GROUPS: readonly SeverityGroup[] = [
  {
    cluster: 'three peers with two to three replicas',
    start: startThreePeers,
    events: [
      ok('A file is uploaded', (testbed) => testbed.upload()),
      ok('A pin is removed, and its blocks are collected', collectRemovedPin),
      ok('A pin expires', expirePin),
      ok('A CID without a provider is pinned', pinTypo),
      ok('A never-stored pin fails', failTypo),
      ok('A peer restarts with a never-stored pin', restartWithTypo),
      ok('A never-stored pin is removed', removeTypo),
      ok('A damaged block is repaired', repairBlock),
      ok('A pin needs more peers than the cluster has', askForTooManyReplicas),
      ok('A peer is cordoned', cordonPeer),
      ok('A follower leaves', followAndLeave),
      ok('A peer is stopped for maintenance', stopForMaintenance),
      warning('A pin is under-replicated', 'replicas', 'PinsUnderReplicated', loseReplica(2)),
      warning('One IPFS node is down', 'ipfs', 'CheckWarning', blockNode),
      warning('One IPFS node is full', 'capacity', 'StorageFull', fullNode(2)),
      critical('An erasure-coded pin loses too many shards', 'shards', 'ErasurePinsLost', loseShards),
      critical('The peer with the last replica is down', 'replicas', 'PinsUnavailable', loseReplica(1)),
      critical('The last replica has a damaged block', 'replicas', 'PinsUnavailable', damageLastReplica),
      critical('Too few peers are up for new pins', 'writes', 'CheckCritical', killed(1, 2)),
      ok('A drained peer is stopped', drainAndStop)
    ]
  },
  {
    cluster: 'three peers that lose a machine',
    start: startThreePeers,
    events: [cleared(warning('A peer is down', 'peers', 'PeerDown', loseMachine))]
  },
  {
    cluster: 'a production peer with TLS',
    start: startProductionPeer,
    events: [
      ok('An upload exceeds its quota', exceedQuota),
      ok('A client sends a wrong token', sendWrongToken),
      ok('An unused token expires soon', (testbed, undo) => addToken(testbed, undo, '4s')),
      ok('A token in use expires in a month', usedToken('720h')),
      ok('A certificate is renewed', (testbed) => serveCertificate(testbed, 365)),
      ok('An alias is within its maximum age', aliasWithMaxAge('1h')),
      cleared(warning('An alias exceeds its maximum age', 'deadlines', 'AliasStale', aliasWithMaxAge('1s'))),
      cleared(warning('A token in use expires soon', 'deadlines', 'TokenExpiresSoon', expiringToken)),
      warning('A certificate expires soon', 'deadlines', 'CertificateExpiresSoon', shortLivedCertificate),
      warning('A renewed certificate is unreadable', 'deadlines', 'CertificateExpiresSoon', breakCertificate),
      critical('A certificate has expired', 'deadlines', 'CertificateExpired', expireCertificate),
      critical('All IPFS nodes are full', 'capacity', 'CheckCritical', fullNode(0)),
      cleared(critical('A peer loses its users and tokens', 'records', 'RecordsIncomplete', loseRecords)),
      cleared(critical('A bad sector destroys part of the pinset', 'loss', 'PinsetLoss', zeroSector))
    ]
  },
  {
    cluster: 'three Raft peers',
    start: startRaftPeers,
    events: [
      warning('One more failure would cause quorum loss', 'quorum', 'CheckWarning', killed(2)),
      critical('Raft loses its quorum', 'quorum', 'CheckCritical', killed(1, 2))
    ]
  }
]

async function startThreePeers(testbed: SeverityTestbed): Promise<void> {
  const env = {
    CLUSTER_REPLICATIONFACTORMIN: '2',
    CLUSTER_REPLICATIONFACTORMAX: '3',
    CLUSTER_IPFSHTTP_PINTIMEOUT: '8s',
    CLUSTER_STATESYNCINTERVAL: '2s'
  }
  await testbed.makePeers(3, { env })
  await testbed.cluster.joinAll(testbed.cluster.peers)
  await testbed.upload()
}

async function startProductionPeer(testbed: SeverityTestbed): Promise<void> {
  const { cert, key } = writeCertificate(testbed, 365)
  const env = { CLUSTER_RESTAPI_SSLCERTFILE: cert, CLUSTER_RESTAPI_SSLKEYFILE: key }
  await testbed.makePeers(1, { init: ['--production'], env })
  await testbed.cluster.at(0).start()
  await testbed.ctl('user', 'add', '--max-bytes=1KB', 'dana')
  await testbed.upload()
}

async function startRaftPeers(testbed: SeverityTestbed): Promise<void> {
  await testbed.makePeers(3, { init: ['--consensus', 'raft'], env: RAFT_ENV })
  await startAsRaftPeerset(testbed.cluster.peers)
}

async function collectRemovedPin(testbed: SeverityTestbed): Promise<void> {
  const cid = await testbed.upload(['--cid-version=1'])
  await testbed.client.unpin(cid)
  await untilReleased(testbed, cid)
  expect(await testbed.ctl('ipfs', 'gc')).toContain(cid.toString())
}

async function expirePin(testbed: SeverityTestbed): Promise<void> {
  const cid = await testbed.upload()
  await testbed.ctl('pin', 'add', '--no-status', '--expire-in=2s', cid.toString())
  await untilReleased(testbed, cid)
}

async function untilReleased({ cluster }: SeverityTestbed, cid: CID): Promise<void> {
  for (const { ipfsRpc } of cluster.peers) await until(async () => !(await ipfsPins(ipfsRpc)).includes(cid.toString()))
}

async function pinTypo(testbed: SeverityTestbed, undo: AsyncDisposableStack): Promise<CID> {
  const cid = rawCid(randomUUID())
  await testbed.ctl('pin', 'add', '--no-status', '--rmin=2', '--rmax=3', cid.toString())
  undo.defer(async () => void (await testbed.tryCtl('pin', 'rm', '--no-status', cid.toString())))
  await untilStatus(testbed, cid, 'pinning')
  return cid
}

async function failTypo(testbed: SeverityTestbed, undo: AsyncDisposableStack): Promise<void> {
  await untilStatus(testbed, await pinTypo(testbed, undo), 'pin_error')
}

async function restartWithTypo(testbed: SeverityTestbed, undo: AsyncDisposableStack): Promise<void> {
  await pinTypo(testbed, undo)
  await restart(testbed, testbed.cluster.at(0))
  await testbed.cluster.settled()
}

async function removeTypo(testbed: SeverityTestbed, undo: AsyncDisposableStack): Promise<void> {
  const cid = await pinTypo(testbed, undo)
  await testbed.client.unpin(cid)
  await untilStatus(testbed, cid, 'unpinned')
}

async function untilStatus(testbed: SeverityTestbed, cid: CID, status: string): Promise<void> {
  await until(async () => (await testbed.statusesOf(cid)).every((each) => each === status))
}

async function repairBlock(testbed: SeverityTestbed): Promise<void> {
  const content = randomBytes(10_000)
  const cid = await testbed.upload([], content)
  const directory = damageBlock(testbed, content)
  // The status is 0 if a sample has found the damage first, so the bytes show whether the block was repaired.
  await testbed.tryCtl('verify', cid.toString())
  expect(readdirSync(directory).some((name) => readFileSync(join(directory, name)).includes(content))).toBe(true)
  await testbed.ctl('verify', cid.toString())
}

async function damageLastReplica(testbed: SeverityTestbed, undo: AsyncDisposableStack): Promise<void> {
  const content = randomBytes(10_000)
  const cid = await testbed.upload(onLastPeers(testbed, 1), content)
  undo.defer(() => remove(testbed, cid))
  damageBlock(testbed, content)
  expect(await testbed.tryCtl('verify', cid.toString())).toMatchObject({ code: 2 })
}

/** Damages the content on the last peer, and returns the directory of that peer's blocks. */
function damageBlock(testbed: SeverityTestbed, content: Uint8Array): string {
  const directory = join(testbed.cluster.at(2).directory, 'peer/ipfs/blocks')
  overwrite(directory, content.subarray(5000, 5032), 512)
  return directory
}

/** Zeroes `length` bytes at the first place where a file of the directory contains `marker`. */
function overwrite(directory: string, marker: Uint8Array | string, length: number): void {
  for (const path of readdirSync(directory).map((name) => join(directory, name))) {
    const position = readFileSync(path).indexOf(marker)
    if (position < 0) continue
    const file = openSync(path, 'r+')
    writeSync(file, Buffer.alloc(length), 0, length, position)
    closeSync(file)
    return
  }
  throw new Error(`no file in ${directory} contains the marker`)
}

async function followAndLeave(testbed: SeverityTestbed): Promise<void> {
  await using stack = new AsyncDisposableStack()
  const publisher = stack.use(await Publisher.start(join(testbed.directory, 'published')))
  const env = {
    CLUSTER_MONITORPINGINTERVAL: '2s',
    CLUSTER_IPFSNODE_PROFILE: 'loopback',
    CLUSTER_IPFSNODE_SWARMMULTIADDRESS: '/ip4/127.0.0.1/tcp/0',
    CLUSTER_SECRET: testbed.cluster.secret
  }
  const follower = new Follower({ directory: join(testbed.directory, 'follower'), env })
  stack.defer(() => follower.dispose())
  await follower.run('--init', publisher.publish('service.json', templateOf(testbed.cluster.at(0))))
  await until(() => isOnline(testbed, follower))
  await follower.stop()
  await untilOffline(testbed, follower)
}

async function isOnline({ client }: SeverityTestbed, { id }: Pick<Peer, 'id'>): Promise<boolean> {
  return (await client.metrics('ping')).some(({ peer }) => peer === id)
}

async function untilOffline(testbed: SeverityTestbed, peer: Pick<Peer, 'id'>): Promise<void> {
  await until(async () => !(await isOnline(testbed, peer)))
}

async function askForTooManyReplicas(testbed: SeverityTestbed): Promise<void> {
  const { stderr } = await testbed.tryCtl('pin', 'add', '--replication=4', rawCid(randomUUID()).toString())
  expect(stderr).toContain('not enough peers')
}

async function cordonPeer(testbed: SeverityTestbed, undo: AsyncDisposableStack): Promise<void> {
  const { id } = testbed.cluster.at(2)
  await testbed.ctl('peers', 'cordon', id)
  undo.defer(async () => void (await testbed.ctl('peers', 'cordon', '--cancel', id)))
}

async function stopForMaintenance(testbed: SeverityTestbed, undo: AsyncDisposableStack): Promise<void> {
  const { id } = testbed.cluster.at(2)
  await testbed.ctl('peers', 'maintenance', id)
  undo.defer(async () => void (await testbed.ctl('peers', 'maintenance', '--cancel', id)))
  await killPeers(testbed, undo, 2)
}

/** The peer stays stopped. */
async function drainAndStop(testbed: SeverityTestbed): Promise<void> {
  const peer = testbed.cluster.at(2)
  await testbed.ctl('peers', 'drain', '--to-minimum', '--wait', peer.id)
  await peer.stop()
  await untilOffline(testbed, peer)
}

/** The peer stays stopped, and leaves the targets of Prometheus, as the runbook says. */
async function loseMachine(testbed: SeverityTestbed, undo: AsyncDisposableStack): Promise<void> {
  undo.defer(() => testbed.startPrometheus())
  await killPeers(testbed, new AsyncDisposableStack(), 2)
}

function killed(...indexes: number[]): Produce {
  return (testbed, undo) => killPeers(testbed, undo, ...indexes)
}

async function killPeers(testbed: SeverityTestbed, undo: AsyncDisposableStack, ...indexes: number[]): Promise<void> {
  const peers = indexes.map((index) => testbed.cluster.at(index))
  await Promise.all(peers.map((peer) => peer.killWithNode()))
  undo.defer(async () => void (await Promise.all(peers.map((peer) => peer.start()))))
  for (const peer of peers) await untilOffline(testbed, peer)
}

/** Kills a peer that has one of the replicas of a pin. */
function loseReplica(replicas: number): Produce {
  return async (testbed, undo) => {
    const cid = await testbed.upload(onLastPeers(testbed, replicas))
    undo.defer(() => remove(testbed, cid))
    await killPeers(testbed, undo, 2)
  }
}

/** Each peer stores one shard of a file, and any two shards are enough to read it. */
async function loseShards(testbed: SeverityTestbed, undo: AsyncDisposableStack): Promise<void> {
  const cid = await testbed.upload(['--data-shards=2', '--parity-shards=1'], randomBytes(3 << 20))
  undo.defer(() => remove(testbed, cid))
  await killPeers(testbed, undo, 1, 2)
}

function onLastPeers({ cluster }: SeverityTestbed, count: number): string[] {
  const ids = cluster.peers.slice(-count).map(({ id }) => id)
  return [`--rmin=${count}`, `--rmax=${count}`, `--allocations=${ids.join()}`]
}

async function remove({ client }: SeverityTestbed, cid: CID): Promise<void> {
  await client.unpin(cid)
}

/** Kills a node, and occupies its port, so that its peer cannot restart it. */
async function blockNode({ cluster }: SeverityTestbed, undo: AsyncDisposableStack): Promise<void> {
  const { daemon, ipfsRpc } = cluster.at(2)
  process.kill(childOf(daemon.pid), 'SIGKILL')
  await daemon.waitFor(/the embedded IPFS node exited/)
  const server = undo.use(createServer((socket) => socket.destroy()))
  await once(server.listen(Number(new URL(ipfsRpc).port), '127.0.0.1'), 'listening')
}

/** Lowers the storage limit of a peer below the size of its content. */
function fullNode(index: number): Produce {
  return async (testbed, undo) => {
    const peer = testbed.cluster.at(index)
    const { CLUSTER_LIMITS_STORAGE = '' } = peer.env
    await restart(testbed, peer, { CLUSTER_LIMITS_STORAGE: '1KB' })
    undo.defer(() => restart(testbed, peer, { CLUSTER_LIMITS_STORAGE }))
  }
}

async function restart({ cluster }: SeverityTestbed, peer: Peer, env: Record<string, string> = {}): Promise<void> {
  await peer.stop()
  Object.assign(peer.env, env)
  await cluster.join(peer)
}

async function ctlWithToken({ cluster }: SeverityTestbed, token: string, ...args: string[]): Promise<Outcome> {
  return cluster.at(0).ctl('--https', '--no-check-certificate', '--token', token, ...args)
}

async function exceedQuota(testbed: SeverityTestbed): Promise<void> {
  const token = await testbed.ctl('token', 'add', '--user=dana')
  expect((await ctlWithToken(testbed, token, 'add', testbed.file())).stdout).toContain('quota')
}

async function sendWrongToken(testbed: SeverityTestbed): Promise<void> {
  expect((await ctlWithToken(testbed, 'wrong', 'pin', 'ls')).stdout).toContain('401')
}

async function addToken(testbed: SeverityTestbed, undo: AsyncDisposableStack, lifetime: string): Promise<string> {
  const token = await testbed.ctl('token', 'add', '--user=dana', `--expire-in=${lifetime}`)
  undo.defer(async () => void (await testbed.tryCtl('token', 'rm', token)))
  return token
}

function usedToken(lifetime: string): Produce {
  return async (testbed, undo) => {
    const token = await addToken(testbed, undo, lifetime)
    expect(await ctlWithToken(testbed, token, 'pin', 'ls')).toMatchObject({ code: 0 })
  }
}

/** A client keeps presenting its token, also after the expiry. */
async function expiringToken(testbed: SeverityTestbed, undo: AsyncDisposableStack): Promise<void> {
  const token = await addToken(testbed, undo, '16s')
  let isUsed = true
  const client = (async () => {
    while (isUsed) await ctlWithToken(testbed, token, 'pin', 'ls')
  })()
  undo.defer(() => {
    isUsed = false
    return client
  })
}

function aliasWithMaxAge(age: string): Produce {
  return async (testbed, undo) => {
    await testbed.upload(['--alias=nightly'])
    await testbed.ctl('alias', 'set', `--max-age=${age}`, 'nightly')
    undo.defer(async () => void (await testbed.ctl('alias', 'rm', '--force', 'nightly')))
  }
}

async function shortLivedCertificate(testbed: SeverityTestbed, undo: AsyncDisposableStack): Promise<void> {
  undo.defer(() => serveCertificate(testbed, 365))
  await serveCertificate(testbed, 5)
}

/** A running peer would not replace a valid certificate with an expired one. */
async function expireCertificate(testbed: SeverityTestbed, undo: AsyncDisposableStack): Promise<void> {
  undo.defer(() => serveCertificate(testbed, 365))
  writeCertificate(testbed, -1)
  await restart(testbed, testbed.cluster.at(0))
}

async function breakCertificate(testbed: SeverityTestbed, undo: AsyncDisposableStack): Promise<void> {
  undo.defer(() => serveCertificate(testbed, 365))
  writeFileSync(join(testbed.directory, 'api.crt'), 'not a certificate')
  await testbed.cluster.at(0).daemon.waitFor(/cannot reload the TLS certificate/)
}

async function serveCertificate(testbed: SeverityTestbed, days: number): Promise<void> {
  const { validTo } = new X509Certificate(readFileSync(writeCertificate(testbed, days).cert))
  await testbed.cluster.at(0).daemon.waitFor(new RegExp(`reloaded the TLS certificate.*${validTo}`))
}

/** Writes a certificate that was issued a month ago, and expires in `days`. Only `openssl ca` accepts past dates. */
function writeCertificate({ directory }: SeverityTestbed, days: number): Record<'cert' | 'key', string> {
  const cert = join(directory, 'api.crt')
  const key = join(directory, 'api.key')
  const cwd = mkdtempSync(join(directory, 'ca-'))
  const openssl = (command: string, ...args: string[]): unknown =>
    execFileSync('openssl', [...command.split(' '), ...args], { cwd, stdio: 'pipe' })
  const dateIn = (count: number): string => new Date(Date.now() + count * DAY).toISOString().replace(/[-:T]|\.\d+/g, '')
  const config = '[ca]\ndefault_ca=c\n[c]\ndatabase=index\nserial=serial\nnew_certs_dir=.\npolicy=p\n[p]\nCN=supplied\n'
  writeFileSync(join(cwd, 'config'), config)
  writeFileSync(join(cwd, 'index'), '')
  openssl('req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -out request', '-keyout', key)
  const dates = `-startdate ${dateIn(-30)} -enddate ${dateIn(days)}`
  openssl(
    `ca -batch -notext -selfsign -rand_serial -md sha256 -config config -in request ${dates}`,
    '-keyfile',
    key,
    '-out',
    cert
  )
  return { cert, key }
}

async function loseRecords(testbed: SeverityTestbed, undo: AsyncDisposableStack): Promise<void> {
  const peer = testbed.cluster.at(0)
  await peer.killWithNode()
  rmSync(join(peer.directory, 'peer/records'), { recursive: true })
  await peer.start()
  undo.defer(() => acceptLoss(testbed))
}

async function zeroSector(testbed: SeverityTestbed, undo: AsyncDisposableStack): Promise<void> {
  const peer = testbed.cluster.at(0)
  const name = randomUUID()
  await testbed.upload([`--name=${name}`])
  await testbed.upload()
  await peer.killWithNode()
  overwrite(storeOf(peer), name, 512)
  await peer.start()
  undo.defer(() => acceptLoss(testbed))
}

async function acceptLoss(testbed: SeverityTestbed): Promise<void> {
  await testbed.ctl('state', 'accept-loss', '--force')
}
