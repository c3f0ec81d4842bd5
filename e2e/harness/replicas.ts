import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { poll } from '@ipfs-cluster/testing/until'
import type { Peer } from './peer.ts'

/** Environment variables of peers that keep two to three replicas of each pin and replace lost ones quickly. */
export const TWO_TO_THREE_REPLICAS: Record<string, string> = {
  // For Go peers.
  CLUSTER_DISABLEREPINNING: 'false',
  CLUSTER_PEERWATCHINTERVAL: '1s',
  CLUSTER_STATESYNCINTERVAL: '5s',
  CLUSTER_REPLICATIONFACTORMIN: '2',
  CLUSTER_REPLICATIONFACTORMAX: '3'
}

/** Writes a file with random content and adds it. Returns its CID. */
export async function addRandomFile(peer: Peer, path: string, options: readonly string[] = []): Promise<string> {
  writeFileSync(path, randomBytes(300_000))
  const { code, stdout, stderr } = await peer.ctl('add', '--quieter', ...options, path)
  if (code !== 0) throw new Error(`add failed: ${stderr}`)
  return stdout.trim()
}

/** Stores a random file of three leaves in the IPFS node of a peer, without a pin. Returns its CID. */
export async function addUnpinned(peer: Peer): Promise<string> {
  const body = new FormData()
  body.append('file', new Blob([randomBytes(3000)]))
  const response = await peer.callNode('add?pin=false&chunker=size-1000&cid-version=1', { body })
  return ((await response.json()) as { Hash: string }).Hash
}

/** Pin of a shard. */
export interface ShardPin {
  cid: string
  allocations: string[]
  replication_factor_max: number
}

/** Lists the shards of all pins. */
export async function shardPins({ rest }: Peer): Promise<ShardPin[]> {
  const lines = (await (await fetch(`${rest}/allocations?filter=shard-pin`)).text()).split('\n')
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line) as ShardPin)
}

/** Replicas of a pin, counted on the IPFS nodes. */
export interface Replicas {
  allocations: string[]
  /** Number of running IPFS nodes that have pinned the content. */
  held: number
  /** Number of these whose peer is allocated to the pin. */
  live: number
}

/** Peers for counting replicas. */
export interface View {
  peers: readonly Peer[]
  /** Peer whose allocations are read. */
  asked: Peer
  /** Peer whose IPFS node is asked first. If it has lost a copy by then, the others have it when they are asked. */
  first?: Peer
}

export async function replicasOf(cid: string, { peers, asked, first }: View): Promise<Replicas> {
  const isFirstHolder = first !== undefined && (await holds(first, cid))
  const others = peers.filter((peer) => peer !== first)
  const areHolders = await Promise.all(others.map(async (peer) => holds(peer, cid)))
  const holders = [...(isFirstHolder ? [first] : []), ...others.filter((_, index) => areHolders[index])]
  const answer = await fetch(`${asked.rest}/allocations/${cid}`)
  const { allocations = [] } = (await answer.json()) as { allocations?: string[] }
  return { allocations, held: holders.length, live: holders.filter(({ id }) => allocations.includes(id)).length }
}

/**
 * Waits until the replicas of all pins fulfil the condition.
 *
 * @throws Error with the other pins after the timeout
 */
export async function everyPin(
  cids: readonly string[],
  view: View,
  condition: (replicas: Replicas) => boolean,
  timeoutMs = 60_000
): Promise<void> {
  let others: { cid: string; replicas: Replicas }[] = []
  const isFulfilled = async (): Promise<boolean> => {
    const all = await Promise.all(cids.map(async (cid) => ({ cid, replicas: await replicasOf(cid, view) })))
    others = all.filter(({ replicas }) => !condition(replicas))
    return others.length === 0
  }
  const describe = (): string =>
    [condition.toString(), ...others.map(({ cid, replicas }) => `${cid} ${JSON.stringify(replicas)}`)].join('\n')
  await poll(isFulfilled, { timeout: timeoutMs, describe })
}

/** True if the IPFS node of a peer has pinned a CID; false if the peer does not run. */
async function holds(peer: Peer, cid: string): Promise<boolean> {
  while (peer.running) {
    try {
      const url = `${peer.ipfsRpc}/pin/ls?arg=${cid}&type=recursive`
      const answer = await fetch(url, { method: 'POST', signal: AbortSignal.timeout(5000) })
      await answer.text()
      return answer.status === 200
    } catch {
      // The node is busy or starting.
      await sleep(50)
    }
  }
  return false
}
