import { ClusterError, LogLine } from '@ipfs-cluster/api'
import type { TextSink } from '@ipfs-cluster/cli-kit'
import type { ComponentLogger, Logger, PeerLog, Tracer } from '@ipfs-cluster/runtime'
import { ALL, AUDIT, levelNamed, LEVELS } from './levels.ts'
import type { Level, LogLevels } from './levels.ts'
import { RecentLines } from './recent-lines.ts'
import { textLine } from './text-line.ts'

/** The maximum number of buffered characters. */
const MAX_BUFFERED = 64 * 1024

export interface LineLogInit {
  /** Writes JSON in place of text. @default false */
  isJson?: boolean
  /** Replaces a message, or drops it by returning undefined. @default no change */
  rewrite?: ((message: string) => string | undefined) | undefined
}

/**
 * Writes log lines as text or JSON, and keeps the last ones.
 *
 * To save system calls on a busy peer, writes only the first line of an event loop turn at once, and buffers the others
 * until the end of the turn, a warning, or the end of the process.
 */
export class LineLog implements ComponentLogger, PeerLog {
  /** Set once the peer traces requests. Lines then include the trace ID and the span ID. */
  tracer: Tracer | undefined
  readonly #levels: LogLevels
  readonly #sink: TextSink
  readonly #format: (line: LogLine) => string
  readonly #rewrite: NonNullable<LineLogInit['rewrite']>
  readonly #components = new Set<string>()
  readonly #recent = new RecentLines()
  #buffer = ''
  #turn: NodeJS.Immediate | undefined
  #millisecond = 0
  #clockText = ''

  constructor(levels: LogLevels, sink: TextSink, { isJson = false, rewrite = String }: LineLogInit = {}) {
    this.#rewrite = rewrite
    this.#levels = levels
    this.#sink = sink
    this.#format = isJson ? LogLine.toLine : textLine
  }

  forComponent(component: string): Logger {
    this.#components.add(component)
    const at =
      (level: Level) =>
      (message: string): void =>
        this.#write(component, level, message)
    return { error: at('error'), warn: at('warn'), info: at('info'), debug: at('debug') }
  }

  levels(): Record<string, Level> {
    return Object.fromEntries([...this.#components].sort().map((component) => [component, this.#levels.of(component)]))
  }

  setLevels(levels: Readonly<Record<string, unknown>>): void {
    const changes = Object.entries(levels).map(
      ([component, name]) => [component, this.#check(component, name)] as const
    )
    for (const [component, level] of changes) if (component === ALL) this.#levels.setAll(level)
    for (const [component, level] of changes) if (component !== ALL) this.#levels.set(component, level)
  }

  lines(options: { follow: boolean; signal: AbortSignal }): AsyncIterable<LogLine> {
    return this.#recent.read(options)
  }

  #check(component: string, name: unknown): Level {
    const text = typeof name === 'object' && name !== null ? 'object' : String(name)
    const level = levelNamed(text)
    if (component !== ALL && !this.#components.has(component))
      throw unknown('component', component, [ALL, ...Object.keys(this.levels())])
    if (level === undefined) throw unknown('log level', text, LEVELS)
    if (component === AUDIT && level !== this.#levels.of(AUDIT))
      throw new ClusterError(
        'ERR_BAD_REQUEST',
        'the level of the audit log is fixed. To move its events out of this log, set access.audit_log'
      )
    return level
  }

  #write(component: string, level: Level, original: string): void {
    const message = this.#levels.passes(component, level) ? this.#rewrite(original) : undefined
    if (message === undefined) return
    const span = this.tracer?.active
    const [, traceId = '', spanId = ''] = span?.isRecorded === true ? span.traceparent.split('-') : []
    const line = { time: this.#clock(), level, component, message, traceId, spanId }
    this.#recent.push(line)
    this.#buffer += this.#format(line)
    const isUrgent = level === 'error' || level === 'warn' || this.#buffer.length > MAX_BUFFERED
    if (isUrgent || this.#turn === undefined) this.#flush()
    if (this.#turn !== undefined) return
    this.#turn = setImmediate(() => this.#endTurn())
    process.once('exit', this.#flush)
  }

  #endTurn(): void {
    this.#turn = undefined
    process.off('exit', this.#flush)
    this.#flush()
  }

  readonly #flush = (): void => {
    if (this.#buffer === '') return
    const lines = this.#buffer
    this.#buffer = ''
    this.#sink.write(lines)
  }

  /** The formatted time, cached for a millisecond. */
  #clock(): string {
    const now = Date.now()
    if (now !== this.#millisecond) {
      this.#millisecond = now
      this.#clockText = new Date(now).toISOString()
    }
    return this.#clockText
  }
}

function unknown(what: string, name: string, known: readonly string[]): ClusterError {
  return new ClusterError('ERR_BAD_REQUEST', `unknown ${what} ${JSON.stringify(name)}: use one of ${known.join(', ')}`)
}
