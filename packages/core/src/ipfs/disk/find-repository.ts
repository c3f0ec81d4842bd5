/**
 * Finds the repository of a Kubo among the files of this peer. A path proves nothing: another container or machine can have
 * a repository of the same name, or a copy of this one.
 */
import { access, readFile, stat } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import type { PeerId } from '@ipfs-cluster/api'
import { base32upper } from 'multiformats/bases/base32'
import type { CID } from 'multiformats/cid'

export interface KuboClues {
  readonly id: PeerId
  /** `IPFS_PATH` of the Kubo; empty if it has none. */
  readonly ipfsPath: string
  /** See `BlockDatastore.flatfsPath`. */
  readonly flatfsPath: string
  /** Returns the repository that the Kubo reports. That lists all its blocks, so it is the last resort. */
  readRepoPath(): Promise<string | undefined>
  /** Stores a block that no other node has. */
  putWitness(): Promise<CID>
}

/** @returns undefined if this peer cannot reach the blocks of the repository */
export async function findRepository(kubo: KuboClues): Promise<string | undefined> {
  const likely = [kubo.ipfsPath, process.env['IPFS_PATH'] ?? '', join(homedir(), '.ipfs')]
  for (const repo of new Set(likely)) if (await isRepoOf(kubo, repo)) return repo
  // Without the variable, the repository is in the home directory of Kubo's account.
  const repo = kubo.ipfsPath.startsWith('/') ? undefined : await kubo.readRepoPath()
  return repo !== undefined && (await isRepoOf(kubo, repo)) ? repo : undefined
}

/**
 * True if the configuration of a Kubo has changed since its start. Kubo reports the new settings at once, but applies
 * them only after a restart. It writes the file `api` when it starts.
 */
export async function hasChangedSinceStart(repo: string): Promise<boolean> {
  const [config, api] = await Promise.all(['config', 'api'].map((name) => stat(join(repo, name)).catch(() => {})))
  return config !== undefined && api !== undefined && config.mtimeMs > api.mtimeMs
}

async function isRepoOf(kubo: KuboClues, repo: string): Promise<boolean> {
  if (repo === '') return false
  const blocks = resolve(repo, kubo.flatfsPath)
  const sharding = await readFile(join(blocks, 'SHARDING'), 'utf8').catch(() => {})
  if (sharding === undefined) return false
  // Only Kubo's own account can read the configuration.
  const id = await readPeerId(repo).catch(() => {})
  if (id !== undefined && id !== kubo.id) return false
  if (id !== undefined && (await isLocked(repo).catch(() => false))) return true
  // This proof comes last, because its block stays until the next garbage collection.
  const file = join(blocks, fileOf(await kubo.putWitness(), sharding))
  return access(file).then(
    () => true,
    () => false
  )
}

async function readPeerId(repo: string): Promise<unknown> {
  const config = JSON.parse(await readFile(join(repo, 'config'), 'utf8')) as { Identity: { PeerID: unknown } }
  return config.Identity.PeerID
}

/** True if a process has the repository open, which tells it from a copy. */
async function isLocked(repo: string): Promise<boolean> {
  const { dev, ino } = await stat(join(repo, 'repo.lock'), { bigint: true })
  // The encoding of device numbers is that of makedev(3).
  const device = [(dev >> 8n) & 0xfffn, (dev & 0xffn) | ((dev >> 12n) & 0xfff00n)]
  const file = [...device.map((part) => part.toString(16).padStart(2, '0')), ino].join(':')
  return (await readFile('/proc/locks', 'utf8')).includes(` ${file} `)
}

/** @param sharding - the name of a shard function, such as `/repo/flatfs/shard/v1/next-to-last/2` */
function fileOf({ multihash }: CID, sharding: string): string {
  const key = base32upper.baseEncode(multihash.bytes)
  const [kind, digits] = sharding.trim().split('/').slice(-2)
  const length = Number(digits)
  const end = kind === 'prefix' ? length : key.length - Number(kind === 'next-to-last')
  return join(key.slice(end - length, end), `${key}.data`)
}
