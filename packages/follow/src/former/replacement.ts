/**
 * Handles a published configuration that describes a different cluster than the follower's datastore.
 *
 * The follower moves the state of the former cluster into the directory `former`, and starts again with an empty
 * pinset. It unpins nothing, because the configuration may be a mistake or an attack. `leave --former` removes the pins
 * and that directory. The record of the cluster is written last, so a start repeats the steps that a crash has
 * interrupted.
 */
import { mkdtemp, readFile, rename, rm } from 'node:fs/promises'
import { basename, dirname, join, relative, sep } from 'node:path'
import type { PeerId } from '@ipfs-cluster/api'
import { makeDirectory, readPeerstore, writeFileAtomic } from '@ipfs-cluster/config'
import type { ServiceConfig } from '@ipfs-cluster/config'
import {
  CLUSTER_RECORD,
  findDatastore,
  GO_ENGINES,
  readRecord,
  recordOf,
  saveRecord,
  whyReplaced
} from '@ipfs-cluster/daemon'
import { syncDirectory } from '@ipfs-cluster/runtime'
import type { FollowerDirectory } from '../directory.ts'
import { exists } from '../files.ts'
import { findStore, hasStore } from '../pinset/stored.ts'
import { listFormerPins } from './pins.ts'

const NOTICE = 'notice.json'

/** The entries of a follower's directory that belong to one cluster, apart from a datastore with another name. */
const CLUSTER_STATE = ['leveldb', 'leveldb.incomplete', ...GO_ENGINES, 'records', 'records.heads', 'stores.json']

/** The record of a replaced cluster whose pins are not removed yet. */
export interface Replacement {
  /** How the clusters differ. */
  readonly reason: string
  /** True if any former cluster was private, so that its content must stay off the public network. */
  readonly wasPrivate: boolean
}

export interface ReplacementInit {
  readonly directory: FollowerDirectory
  readonly peerId: PeerId
  /** The configuration of this run. `previous` is the configuration of the last run, if a copy exists. */
  readonly config: ServiceConfig
  readonly previous: ServiceConfig | undefined
  readonly wasPrivate: boolean
}

/** Sets the stored state aside if the configuration describes a different cluster. The directory must be locked. */
export async function followCurrentCluster(init: ReplacementInit): Promise<void> {
  const { directory, config, previous = config } = init
  const current = recordOf(config)
  const former = await readRecord(directory, recordOf(previous))
  const reason = whyReplaced(former, current) ?? (await whyUnrelated(init))
  if (reason === undefined) {
    await moveStore(init)
    return saveRecord(directory, current, former)
  }
  await setAside(init, reason)
  await saveRecord(directory, current)
}

/** A follower of the Go release leaves neither a record nor a configuration, so only its peers reveal its cluster. */
async function whyUnrelated({ directory, config, previous }: ReplacementInit): Promise<string | undefined> {
  if (previous !== undefined || (await exists(join(directory.path, CLUSTER_RECORD)))) return undefined
  if (!(await hasStore(directory))) return undefined
  const known = peersIn(await readPeerstore(directory.peerstore).catch(() => ''))
  const named = [...recordOf(config).trusted, ...peersIn(config.cluster.peerAddresses.join('\n'))]
  const isUnrelated = known.length > 0 && named.length > 0 && !named.some((peer) => known.includes(peer))
  return isUnrelated ? 'it names none of the peers that this follower knows' : undefined
}

/** @param addresses - one multiaddress per line */
function peersIn(addresses: string): PeerId[] {
  return Array.from(addresses.matchAll(/\/(?:p2p|ipfs)\/(\w+)\s*$/gm), ([, peer = '']) => peer)
}

/**
 * Moves the datastore if its configured directory has changed. A new, empty datastore would list none of the pins that
 * the follower has created.
 */
async function moveStore({ directory, config }: ReplacementInit): Promise<void> {
  const { location: from } = await findStore(directory)
  const { location: to } = await findDatastore({ config, directory })
  if (from === undefined || (await exists(to))) return
  await makeDirectory(dirname(to))
  await rename(from, to)
  await syncDirectory(dirname(to))
}

async function setAside({ directory, peerId, wasPrivate }: ReplacementInit, reason: string): Promise<void> {
  const earlier = await readReplacement(directory)
  const notice: Replacement = { reason, wasPrivate: wasPrivate || earlier?.wasPrivate === true }
  await rm(directory.status, { force: true })
  await makeDirectory(directory.former)
  await writeFileAtomic(join(directory.former, NOTICE), JSON.stringify(notice), 0o600)
  const { location } = await findStore(directory)
  if (location !== undefined) await listFormerPins(directory, { location, peerId })
  const [datastore = 'leveldb'] = location === undefined ? [] : relative(directory.path, location).split(sep)
  const destination = await mkdtemp(join(directory.former, 'state-'))
  const files = [directory.facts, directory.peerstore, directory.origins].map((path) => basename(path))
  for (const name of new Set([datastore, ...CLUSTER_STATE, ...files])) {
    const path = join(directory.path, name)
    if (await exists(path)) await rename(path, join(destination, name))
  }
  await syncDirectory(destination)
  await syncDirectory(directory.path)
}

/** @returns undefined unless the follower still keeps pins of a former cluster */
export async function readReplacement({ former }: FollowerDirectory): Promise<Replacement | undefined> {
  if (!(await exists(former))) return undefined
  return readFile(join(former, NOTICE), 'utf8')
    .then((text) => JSON.parse(text) as Replacement)
    .catch(() => ({ reason: 'the details are lost', wasPrivate: true }))
}

/** @param command - the start of a command line for this follower */
export function replacementWarning({ reason }: Replacement, command: string): string {
  return (
    `the published configuration describes a different cluster: ${reason}. This follower now follows that cluster, and ` +
    'keeps the content of the former one, outside any storage budget. Ask the operators whether the change is intended. ' +
    `To free that space, run "${command} leave --former --force"`
  )
}
