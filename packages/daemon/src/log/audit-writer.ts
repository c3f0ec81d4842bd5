import { appendFile } from 'node:fs/promises'
import { escapeControls, redactTokens, UserSettings } from '@ipfs-cluster/api'
import type { AuditEvent, AuditLog, Caller } from '@ipfs-cluster/core'
import { messageOf, RepeatingTask, WorkerStats } from '@ipfs-cluster/runtime'
import type { CounterGroup, Logger, Startable } from '@ipfs-cluster/runtime'
import { during } from '../failure.ts'

/** The maximum number of characters to buffer for a slow disk. */
const MAX_WAITING = 4 * 1024 * 1024

/** The maximum length of a field whose text a client can choose. */
const MAX_FIELD = 512

/** Milliseconds between two reports of dropped events. */
const INTERVAL = 60_000

/**
 * The maximum number of failures without valid credentials to log per interval. Anyone can cause them, so they must not
 * displace other events.
 */
const MAX_ANONYMOUS = { file: 600, log: 10 }

type DropReason = 'rate_limit' | 'overflow' | 'write_error'

export interface AuditWriterInit {
  /** Absolute path of the file; empty to write to `log`. */
  readonly path: string
  readonly log: Logger
  /** Counts the dropped events by reason. */
  readonly dropped?: CounterGroup | undefined
}

/**
 * Writes the audit log as lines of JSON. It never delays a request: it drops events instead, and reports their number.
 */
export class AuditWriter implements Startable {
  readonly #init: AuditWriterInit
  readonly #dropped = new Map<DropReason, number>()
  #anonymous = 0
  #waiting = { text: '', count: 0 }
  #writing: Promise<void> | undefined
  #isFailing = false
  readonly #stats = new WorkerStats('audit-log', () => ({ queued: this.#waiting.count }))
  readonly #report = new RepeatingTask({
    name: 'audit-drop-report',
    interval: INTERVAL,
    delay: INTERVAL,
    run: async () => this.#endInterval(),
    onError: (err) => this.#init.log.error(`could not report dropped audit events: ${messageOf(err)}`)
  })

  constructor(init: AuditWriterInit) {
    this.#init = init
    // Prometheus cannot see an increase in the first sample of a series, so each series starts at 0.
    init.dropped?.increment({ rate_limit: 0, overflow: 0, write_error: 0 })
  }

  /** @throws ExitError if the file is not writable */
  async start(): Promise<void> {
    if (this.#init.path !== '') await during('opening access.audit_log', () => this.#append(''))
    this.#stats.start()
    this.#report.start()
  }

  async stop(): Promise<void> {
    await this.#report.stop()
    await this.#writing
    this.#stats.stop()
    this.#endInterval()
  }

  readonly write: AuditLog = (event, caller) => {
    const { path, log } = this.#init
    const isAnonymous = caller.user === undefined && event.status !== 200
    if (isAnonymous) this.#anonymous++
    const maxAnonymous = path === '' ? MAX_ANONYMOUS.log : MAX_ANONYMOUS.file
    if (isAnonymous && this.#anonymous > maxAnonymous) this.#drop('rate_limit', 1)
    else if (path === '') log.info(formatEvent(event, caller))
    else if (this.#waiting.text.length >= MAX_WAITING) this.#drop('overflow', 1)
    else {
      this.#waiting.text += `${formatEvent(event, caller)}\n`
      this.#waiting.count++
      this.#writing ??= this.#drain()
    }
  }

  async #drain(): Promise<void> {
    while (this.#waiting.count > 0) {
      const { text, count } = this.#waiting
      this.#waiting = { text: '', count: 0 }
      try {
        // A failed write can leave an incomplete line, so the next write starts with a line feed.
        await this.#stats.record(() => this.#append(this.#isFailing ? `\n${text}` : text))
        this.#isFailing = false
      } catch (err) {
        if (!this.#isFailing)
          this.#init.log.error(`cannot write the audit log: ${messageOf(err)}. Check the disk and access.audit_log`)
        this.#isFailing = true
        this.#drop('write_error', count)
      }
    }
    this.#writing = undefined
  }

  /** Opens the file for each batch, so that rotation needs no signal, and writing resumes after an error. */
  #append(text: string): Promise<void> {
    return appendFile(this.#init.path, text, { mode: 0o600 })
  }

  #drop(reason: DropReason, count: number): void {
    this.#dropped.set(reason, (this.#dropped.get(reason) ?? 0) + count)
    this.#init.dropped?.increment({ [reason]: count })
  }

  #endInterval(): void {
    for (const [reason, count] of this.#dropped)
      this.#init.log.warn(`audit events dropped in the last minute: ${count} (${reason})`)
    this.#dropped.clear()
    this.#anonymous = 0
  }
}

function formatEvent(
  { operation, target, settings, status, error }: AuditEvent,
  { api, user, token, address }: Caller
): string {
  return JSON.stringify({
    time: new Date().toISOString(),
    api,
    user,
    token: token?.id,
    address,
    operation,
    target: sanitize(target),
    settings: settings && UserSettings.toJSON(settings),
    status,
    error: sanitize(error)
  })
}

/** Redacts tokens, which users paste in place of IDs, names and paths, and which error messages then repeat. */
function sanitize(text: string | undefined): string | undefined {
  return text === undefined ? undefined : escapeControls(redactTokens(text).slice(0, MAX_FIELD))
}
