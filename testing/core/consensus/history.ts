/** A read or write of a register by a client. Times are on one clock of any unit. */
export interface Operation {
  readonly type: 'read' | 'write'
  /** Value read or written; undefined if the register is empty. Other values are written at most once. */
  readonly value: string | undefined
  readonly invokedAt: number
  /** Infinity if the client got no response. */
  readonly returnedAt: number
  /** Replica that served a read from its local state, which may be stale but never goes back. */
  readonly replica?: string
}

/** A history of operations on registers, which can be checked for linearizability. */
export class History {
  readonly #registers = new Map<string, Operation[]>()
  size = 0

  add(register: string, operation: Operation): void {
    this.size++
    const operations = this.#registers.get(register)
    if (operations === undefined) this.#registers.set(register, [operation])
    else operations.push(operation)
  }

  /** @throws Error with the operations of a register that is not linearizable */
  check(): void {
    for (const [register, operations] of this.#registers) {
      if (isLinearizable(operations)) continue
      const lines = operations.toSorted((a, b) => a.invokedAt - b.invokedAt).map(textOf)
      throw new Error(`the history of ${register} is not linearizable:\n${lines.join('\n')}`)
    }
  }
}

/**
 * True if the operations can be ordered so that each read returns the latest write, and no operation precedes one that
 * returned before it was invoked. Uses the algorithm of Wing and Gong with memoization (Lowe, "Testing for
 * linearizability").
 */
export function isLinearizable(operations: readonly Operation[]): boolean {
  const sorted = operations.toSorted((a, b) => a.invokedAt - b.invokedAt)
  const isPending = ({ returnedAt }: Operation): boolean => returnedAt === Infinity
  const search = new Search(
    sorted.filter((operation) => !isPending(operation)),
    sorted.filter((operation) => isPending(operation) && operation.type === 'write')
  )
  return search.canFinish(undefined)
}

class Search {
  /** Sorted by invocation. */
  readonly #operations: readonly Operation[]
  readonly #isDone: boolean[]
  /** Indexes of the reads of each replica, and how many are done. They must be done in order. */
  readonly #replicas = new Map<string, { readonly reads: number[]; done: number }>()
  /** Writes without a response: each may take effect at any time after its invocation, or never. */
  readonly #pending: readonly Operation[]
  readonly #isUsed: boolean[]
  readonly #seen = new Set<string>()

  constructor(operations: readonly Operation[], pending: readonly Operation[]) {
    this.#operations = operations
    this.#isDone = operations.map(() => false)
    this.#pending = pending
    this.#isUsed = pending.map(() => false)
    for (const [index, { replica }] of operations.entries()) {
      if (replica === undefined) continue
      const known = this.#replicas.get(replica)
      if (known === undefined) this.#replicas.set(replica, { reads: [index], done: 0 })
      else known.reads.push(index)
    }
  }

  canFinish(value: string | undefined): boolean {
    const done: number[] = []
    const isFinished = this.#readAll(value, done) || this.#canGoOn(value)
    for (const index of done) this.#mark(index, false)
    return isFinished
  }

  /** Applies all reads of the current value, which is always safe. True if no operation is left. */
  #readAll(value: string | undefined, done: number[]): boolean {
    const isReadable = (index: number): boolean => {
      const operation = this.#operations[index]
      return operation?.type === 'read' && operation.value === value
    }
    for (let next = this.#next().filter(isReadable); next.length > 0; next = this.#next().filter(isReadable)) {
      for (const index of next) this.#mark(index, true)
      done.push(...next)
    }
    return !this.#isDone.includes(false)
  }

  #canGoOn(value: string | undefined): boolean {
    const state = `${this.#progress()} ${value}`
    if (this.#seen.has(state)) return false
    this.#seen.add(state)
    const wanted = new Set<string | undefined>()
    for (const index of this.#next()) {
      const operation = this.#operations[index]
      if (operation?.type === 'read') wanted.add(operation.value)
      else if (operation !== undefined) {
        this.#mark(index, true)
        const isFinished = this.canFinish(operation.value)
        this.#mark(index, false)
        if (isFinished) return true
      }
    }
    return [...wanted].some((each) => this.#canUsePending(each))
  }

  /** A write without a response matters only if it is read, so it is applied right before a read. */
  #canUsePending(value: string | undefined): boolean {
    const end = this.#firstReturn()
    const index = this.#pending.findIndex(
      (write, i) => this.#isUsed[i] === false && write.value === value && write.invokedAt <= end
    )
    if (index < 0) return false
    this.#isUsed[index] = true
    const isFinished = this.canFinish(value)
    this.#isUsed[index] = false
    return isFinished
  }

  /** Operations that may come next. */
  #next(): number[] {
    const end = this.#firstReturn()
    const next: number[] = []
    for (let i = this.#isDone.indexOf(false); i >= 0; i = this.#isDone.indexOf(false, i + 1)) {
      const operation = this.#operations[i]
      if (operation === undefined || operation.invokedAt > end) break
      if (operation.replica === undefined) next.push(i)
    }
    for (const { reads, done } of this.#replicas.values()) next.push(...reads.slice(done, done + 1))
    return next
  }

  #firstReturn(): number {
    let first = Infinity
    for (let i = this.#isDone.indexOf(false); i >= 0; i = this.#isDone.indexOf(false, i + 1)) {
      const { invokedAt = Infinity, returnedAt = Infinity } = this.#operations[i] ?? {}
      if (invokedAt > first) break
      first = Math.min(first, returnedAt)
    }
    return first
  }

  #mark(index: number, isDone: boolean): void {
    this.#isDone[index] = isDone
    const replica = this.#replicas.get(this.#operations[index]?.replica ?? '')
    if (replica !== undefined) replica.done += isDone ? 1 : -1
  }

  #progress(): string {
    const first = this.#isDone.indexOf(false)
    const others = this.#isDone.slice(first, this.#isDone.lastIndexOf(true) + 1)
    return `${first} ${bits(others)} ${bits(this.#isUsed)}`
  }
}

function bits(marks: readonly boolean[]): string {
  return marks.map(Number).join('')
}

function textOf({ type, value = 'nothing', invokedAt, returnedAt, replica }: Operation): string {
  const place = replica === undefined ? '' : ` on ${replica}`
  return `${invokedAt.toFixed(1)} to ${returnedAt.toFixed(1)}: ${type} ${value}${place}`
}
