import { cidToText } from '@ipfs-cluster/api'
import type { ReplicaCheckInfo } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'

/** Collects the blocks that one verification of a pin could not repair. */
export class LossSurvey {
  readonly #cid: CID
  #checks: ReplicaCheckInfo[] = []

  constructor(cid: CID) {
    this.#cid = cid
  }

  clear(): void {
    this.#checks = []
  }

  add(check: ReplicaCheckInfo): void {
    if (check.state !== 'intact') this.#checks.push(check)
  }

  /** The distinct lost blocks. A check lists the blocks without an intact copy first. */
  get blocks(): CID[] {
    const lost = this.#checks.flatMap(({ damaged, found, repaired }) => damaged.slice(0, found - repaired))
    return [...new Map(lost.map(({ cid }) => [cidToText(cid), cid])).values()]
  }

  /** Lower bound of the lost blocks that are not listed. */
  get unlisted(): number {
    return this.#checks.reduce(
      (most, { damaged, found, repaired }) => Math.max(most, found - repaired - damaged.length),
      0
    )
  }

  /**
   * Returns the reason why the loss cannot be accepted, or undefined if it is now accepted, or would be in a real run.
   */
  whyRefused({ accepted, dryRun }: { accepted: number; dryRun: boolean }): string | undefined {
    const pin = cidToText(this.#cid)
    if (this.unlisted > 0 && !dryRun)
      return `accepted the loss of ${accepted} blocks, but ${pin} has lost more. Run the command again`
    if (accepted > 0 || this.#checks.some((check) => check.accepted > 0)) return undefined
    const unchecked = this.#checks.find(({ state }) => state === 'unchecked')
    if (unchecked === undefined) return `${pin} has no lost block, so there is no loss to accept`
    const peer = unchecked.peername || unchecked.peer || 'a peer'
    return `found no lost block of ${pin}, and could not check ${peer}: ${unchecked.error}`
  }
}
