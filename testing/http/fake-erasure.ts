import type { CodedPinInfo, CodedStatusInfo, ShardRepairInfo } from '@ipfs-cluster/api'
import { cidToText, ClusterError } from '@ipfs-cluster/api'
import type { ClusterErasure } from '@ipfs-cluster/core'
import { Holders } from '@ipfs-cluster/core/internal-do-not-import/content/replicas'
import type { CID } from 'multiformats/cid'

/** Returns the pins, checks and repairs that a test adds. */
export class FakeErasure implements ClusterErasure {
  readonly known: CodedStatusInfo[] = []
  readonly repairs: ShardRepairInfo[] = []
  readonly #called: (call: string) => void

  /** @param called - called with each method call; throws if the call has to fail */
  constructor(called: (call: string) => void) {
    this.#called = called
  }

  async *codedPins(): AsyncGenerator<CodedPinInfo, void, undefined> {
    this.#called('erasure.codedPins')
    yield* this.known
  }

  async *repair(
    root: CID | undefined,
    { isDryRun = false }: { isDryRun?: boolean } = {}
  ): AsyncGenerator<ShardRepairInfo, void, undefined> {
    this.#called(`erasure.repair ${root === undefined ? 'all' : cidToText(root)} ${isDryRun}`)
    yield* this.repairs
  }

  async refresh(): Promise<Holders> {
    return new Holders({ peers: new Map(), everywhere: [] })
  }

  async counts(): Promise<undefined> {}

  shardsPerPeer(): Map<string, number> {
    return new Map()
  }

  async status(root: CID): Promise<CodedStatusInfo> {
    this.#called(`erasure.status ${cidToText(root)}`)
    const coded = this.known.find(({ cid }) => cid.equals(root))
    if (coded === undefined) throw new ClusterError('ERR_NOT_CODED', `${cidToText(root)} is not in an erasure code`)
    return coded
  }
}
