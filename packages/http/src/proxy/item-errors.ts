import { ClusterError } from '@ipfs-cluster/api'
import { MAX_REPORTED_ERRORS } from './defaults.ts'

/**
 * Errors of individual items in a command that continues after a failure. Keeps the first {@link MAX_REPORTED_ERRORS}
 * messages and counts the others.
 */
export class ItemErrors {
  readonly #messages: string[] = []
  #more = 0

  add(message: string): void {
    if (this.#messages.length < MAX_REPORTED_ERRORS) this.#messages.push(message)
    else this.#more++
  }

  /** @throws AggregateError with an error for each message, if there are any */
  throwEach(): void {
    const messages = this.#all()
    if (messages.length > 0) throw new AggregateError(messages.map((message) => new ClusterError('ERR_IPFS', message)))
  }

  /** @throws ClusterError whose message joins all messages, if there are any */
  throwAsOne(): void {
    const messages = this.#all()
    if (messages.length > 0) throw new ClusterError('ERR_IPFS', messages.map((message) => `${message}; `).join(''))
  }

  #all(): readonly string[] {
    return this.#more === 0 ? this.#messages : [...this.#messages, `and ${this.#more} more`]
  }
}
