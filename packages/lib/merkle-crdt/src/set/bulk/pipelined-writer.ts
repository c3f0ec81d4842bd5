import type { Datastore, Write } from '@ipfs-cluster/datastore'

/** Writes batches in order while the caller prepares the next one: at most two are in flight. */
export class PipelinedWriter {
  readonly #datastore: Pick<Datastore, 'batch'>
  #last: Promise<void> = Promise.resolve()

  constructor(datastore: Pick<Datastore, 'batch'>) {
    this.#datastore = datastore
  }

  /**
   * Starts writing a batch.
   *
   * @param after - called when it is written, or has failed
   * @returns a promise that resolves when the previous batch is written
   * @throws ClusterError the failure of the previous batch
   */
  async add(writes: readonly Write[], after?: () => void): Promise<void> {
    const before = this.#last
    this.#last = this.#datastore.batch(writes).finally(after)
    // The next call reports the failure, but may never come if something else fails first.
    this.#last.catch(() => {})
    await before
  }

  /** Resolves when all batches are written. */
  async finish(): Promise<void> {
    await this.#last
  }
}
