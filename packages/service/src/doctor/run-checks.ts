import { access, constants } from 'node:fs/promises'
import { ClusterError, findUnsupported, formatGoDuration, isLocalAddress } from '@ipfs-cluster/api'
import type { ClusterFacts } from '@ipfs-cluster/api'
import { loadFacts, loadPeerConfig, lockDirectory, NO_SECRET } from '@ipfs-cluster/config'
import type { Environment, PeerConfig, PeerDirectory } from '@ipfs-cluster/config'
import { adviceFor, REPAIR_IS_OFF, TRASH_IS_OFF } from '@ipfs-cluster/daemon'
import { messageOf } from '@ipfs-cluster/runtime'
import { PROGRAM } from '../globals.ts'
import { checkClock } from './clock.ts'
import { checkDatastore, checkDisk, checkModes } from './files.ts'
import { fail, ok, warn } from './finding.ts'
import type { Check, Finding } from './finding.ts'
import { readHealth } from './health-checks.ts'
import { checkIpfs } from './ipfs.ts'
import { checkPeers } from './peers.ts'
import { checkPorts } from './ports.ts'

const CHECKS: readonly Check[] = [
  async ({ loaded, facts }) => checkSecret(loaded, facts),
  async ({ loaded }) => checkRepair(loaded),
  async ({ loaded }) => checkTrash(loaded),
  async ({ loaded }) => checkGateway(loaded),
  checkModes,
  checkDatastore,
  checkDisk,
  checkClock,
  checkPorts,
  checkIpfs,
  checkPeers
]

/** The checks that both the doctor and a running peer make. A problem is reported once, whichever of them finds it. */
const SHARED_CHECKS: ReadonlySet<string> = new Set(['quorum', 'ipfs', 'disk', 'gateway', 'clock'])

/** Runs all checks, one after the other. */
export async function* runChecks(directory: PeerDirectory, env: Environment): AsyncGenerator<Finding> {
  let loaded: PeerConfig
  let facts: ClusterFacts
  try {
    loaded = await loadPeerConfig(directory, env)
    facts = await loadFacts(directory.facts)
    facts.requiresInvitation ||= loaded.config.access?.requireInvitation === true
  } catch (err) {
    yield fail('config', messageOf(err), adviceFor(err))
    return
  }
  yield ok('config', `${loaded.document.name} is valid`)
  // checkSecret reports a missing secret, so that notice is skipped here.
  for (const notice of loaded.notices.filter((text) => text !== NO_SECRET)) {
    yield warn('config', notice, 'Correct or remove the setting.')
  }
  const unsupported = findUnsupported(facts)
  if (unsupported !== undefined) yield fail('features', unsupported.reason, 'Until then, use another peer.')
  const { finding, isRunning } = await checkDirectory(directory)
  yield finding
  const health = isRunning ? await readHealth(loaded) : { problems: [] }
  const reported = new Set<string>()
  for (const check of CHECKS) {
    for (const own of await check({ directory, loaded, facts, isRunning, health })) {
      if (own.level !== 'ok') reported.add(`${own.level} ${own.check}`)
      else if (SHARED_CHECKS.has(own.check) && health.problems.some(({ check: name }) => name === own.check)) continue
      yield own
    }
  }
  yield* health.problems.filter(({ level, check }) => !SHARED_CHECKS.has(check) || !reported.has(`${level} ${check}`))
}

function checkSecret({ config: { cluster, consensus }, identity }: PeerConfig, facts: ClusterFacts): Finding[] {
  const identified = ok('identity', identity.id)
  if (cluster.secret === undefined) {
    const advice = 'Generate a secret with `openssl rand -hex 32`, and set it as cluster.secret on every peer.'
    return [identified, warn('secret', 'no secret is set: anyone who can reach this peer can join the cluster', advice)]
  }
  const isOpen =
    !facts.requiresInvitation &&
    facts.epoch === 0 &&
    (consensus.raft !== undefined || consensus.crdt?.trustedPeers === '*')
  const access = isOpen ? 'any peer with the secret can change the pinset' : 'only trusted peers can change the pinset'
  return [identified, ok('secret', `a secret is set; ${access}`)]
}

/** Reports the repair setting. Disabled repair is not a fault, because it is the default of the Go release. */
function checkRepair({ config: { cluster } }: PeerConfig): Finding[] {
  if (cluster.followerMode) return []
  const { after = 0 } = cluster.repair
  const text = cluster.disableRepinning
    ? REPAIR_IS_OFF
    : `automatic repair starts ${after === 0 ? 'as soon as' : `${formatGoDuration(after)} after`} a peer goes down`
  return [ok('repair', text)]
}

function checkTrash({ config: { cluster } }: PeerConfig): Finding[] {
  if (cluster.followerMode) return []
  const { trashRetention = 0 } = cluster
  const text = trashRetention === 0 ? TRASH_IS_OFF : `removed content stays for ${formatGoDuration(trashRetention)}`
  return [ok('trash', text)]
}

function checkGateway({ config: { ipfsNode } }: PeerConfig): Finding[] {
  if (ipfsNode?.enabled !== true || ipfsNode.gateway.serve !== 'any') return []
  if (isLocalAddress(ipfsNode.gatewayMultiaddress) && Object.keys(ipfsNode.gateway.hosts).length === 0) return []
  const text = 'the gateway fetches, stores and serves any CID for anyone who can connect'
  return [warn('gateway', text, 'Set ipfs_node.gateway.serve to "pinned".')]
}

/** Checks that the directory is writable, and finds out if a peer is running in it. */
async function checkDirectory(directory: PeerDirectory): Promise<{ finding: Finding; isRunning: boolean }> {
  try {
    await access(directory.path, constants.W_OK)
    const lock = await lockDirectory(directory, PROGRAM)
    await lock.release()
    return { finding: ok('directory', `${directory.path}; the peer is not running`), isRunning: false }
  } catch (err) {
    const isRunning = err instanceof ClusterError && err.message.includes('someone else has the lock')
    if (isRunning) return { finding: ok('directory', `${directory.path}; the peer is running`), isRunning }
    const advice = `Make sure that the user who runs the peer owns ${directory.path} and its contents.`
    return { finding: fail('directory', messageOf(err), advice), isRunning }
  }
}
