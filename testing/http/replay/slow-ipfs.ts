import { setTimeout as delay } from 'node:timers/promises'
import { cidToText, ClusterError } from '@ipfs-cluster/api'
import type { IpfsId, IpfsRepoStat } from '@ipfs-cluster/api'
import type { IpfsConnector, IpfsPin, IpfsPinStatus } from '@ipfs-cluster/core/ipfs'
import type { CID } from 'multiformats/cid'

interface Aborting {
  signal?: AbortSignal
}

/** A fake IPFS node that pins slowly and has no blocks, as the recorded peers of some transcripts had. */
export class SlowIpfs implements IpfsConnector {
  readonly #id: string
  readonly #pinTime: number
  readonly #pins = new Map<string, CID>()

  constructor(id: string, pinTime: number) {
    this.#id = id
    this.#pinTime = pinTime
  }

  async id(): Promise<IpfsId> {
    return { id: this.#id, addresses: ['/ip4/127.0.0.1/tcp/1234'], error: '' }
  }

  async ready(): Promise<void> {}

  async pin({ cid }: { cid: CID }, { signal }: Aborting = {}): Promise<void> {
    await delay(this.#pinTime, undefined, { signal })
    this.#pins.set(cidToText(cid), cid)
  }

  async unpin(cid: CID): Promise<void> {
    this.#pins.delete(cidToText(cid))
  }

  async pinStatus({ cid }: { cid: CID }): Promise<IpfsPinStatus> {
    return this.#pins.has(cidToText(cid)) ? 'recursive' : 'unpinned'
  }

  async findPins(type: string, cids: readonly string[]): Promise<ReadonlySet<string>> {
    return new Set(type === 'recursive' ? cids.filter((cid) => this.#pins.has(cid)) : [])
  }

  async *pins(types: readonly string[]): AsyncIterable<readonly IpfsPin[]> {
    if (!types.includes('recursive')) return
    for (const cid of this.#pins.keys()) yield [{ cid, status: 'recursive' }]
  }

  async putBlocks(): Promise<void> {
    throw unable()
  }

  async getBlock(): Promise<Uint8Array> {
    throw unable()
  }

  async removeBlocks(): Promise<void> {
    throw unable()
  }

  async repoStat(): Promise<IpfsRepoStat> {
    return { repoSize: 0n, storageMax: 10_000_000_000n }
  }

  async *repoGc(): AsyncIterable<never> {}

  async resolve(): Promise<CID> {
    throw unable()
  }

  async swarmPeers(): Promise<string[]> {
    return []
  }

  async swarmConnect(): Promise<void> {}
}

function unable(): ClusterError {
  return new ClusterError('ERR_IPFS', 'this node has no blocks')
}
