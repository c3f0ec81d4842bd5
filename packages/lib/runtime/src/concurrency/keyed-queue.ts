/** Runs tasks with the same key sequentially, and tasks with different keys concurrently. */
export class KeyedQueue<K> {
  readonly #last = new Map<K, Promise<unknown>>()

  /** Resolves when the tasks that are queued now have ended. */
  async idle(): Promise<void> {
    await Promise.allSettled(this.#last.values())
  }

  async run<T>(key: K, task: () => Promise<T>): Promise<T> {
    const before = this.#last.get(key)
    const running = before === undefined ? task() : before.then(task, task)
    this.#last.set(key, running)
    try {
      return await running
    } finally {
      if (this.#last.get(key) === running) this.#last.delete(key)
    }
  }
}
