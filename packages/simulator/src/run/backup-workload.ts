import { Readable } from 'node:stream'
import { BackupEntry, cidToText, ClusterError, parseJSON } from '@ipfs-cluster/api'
import type { BackupContent } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { messageOf, withDeadline } from '@ipfs-cluster/runtime'
import type { Machine } from '../cluster/machine.ts'
import type { World } from '../cluster/world.ts'
import type { Random } from '../platform/random.ts'
import { REQUEST_TIMEOUT } from './client.ts'

/** Takes backups, and restores a random earlier one. The other invariants then show that a restore loses nothing. */
export class BackupWorkload {
  readonly counts = { restoredEntries: 0 }
  pending = 0
  readonly #world: World
  readonly #random: Random
  /** The lines of each backup. */
  readonly #backups: string[][] = []

  constructor(world: World) {
    this.#world = world
    this.#random = world.scheduler.random('backups')
  }

  start(): void {
    const { backups, duration } = this.#world.scenario
    for (let i = 0; i < backups; i++) {
      const time = this.#random.below(duration)
      setTimeout(() => void this.#request('back up', (origin) => this.#backUp(origin)), time)
      const later = time + this.#random.below(duration - time)
      setTimeout(() => void this.#request('restore backup', (origin) => this.#restore(origin)), later)
    }
  }

  async #request(text: string, perform: (origin: Machine) => Promise<string>): Promise<void> {
    const { scenario, timeline } = this.#world
    const origin = this.#world.runningFrom(this.#random.below(scenario.peers))
    if (origin === undefined) return
    timeline.record(origin.name, 'step', text)
    this.pending++
    const result = await perform(origin).catch((error: unknown) => `failed: ${messageOf(error)}`)
    timeline.record(origin.name, 'response', `${text}: ${result}`)
    this.pending--
  }

  async #backUp(origin: Machine): Promise<string> {
    const chunks = await call(origin, ({ backup }, signal) => Array.fromAsync(backup.create({ signal })))
    this.#backups.push(chunks.join('').trimEnd().split('\n'))
    return `backup${this.#backups.length - 1}`
  }

  async #restore(origin: Machine): Promise<string> {
    const index = this.#random.below(this.#backups.length)
    const lines = this.#backups[index]
    if (lines === undefined) return 'there is none'
    const { events, timeline } = this.#world
    const entries = lines.slice(1, -1).map((line) => BackupEntry.fromJSON(parseJSON(line)))
    const input = Readable.from(lines.map((text, i) => ({ number: i + 1, text })))
    /** A restore that fails may have written any entry. */
    let isUnchanged = (_entry: BackupEntry): boolean => false
    let hasFailed = false
    try {
      await call(origin, async ({ backup }, signal) => {
        const changed = new Set<string>()
        for await (const { subject, outcome, reason } of backup.restore(input, { signal })) {
          if (outcome === 'present') continue
          timeline.record(origin.name, 'response', `${outcome} ${subject} ${reason}`)
          if (outcome === 'restored') this.counts.restoredEntries++
          if (outcome !== 'skipped') changed.add(subject)
        }
        isUnchanged = (entry) => entry.versions.length === 0 && !changed.has(cidOf(entry))
      })
    } catch (error) {
      hasFailed = true
      if (error instanceof ClusterError && error.code === 'ERR_NOT_SYNCED') isUnchanged = () => true
      throw error
    } finally {
      for (const entry of entries.filter((each) => each.key === '' && !isUnchanged(each)))
        for (const content of entry.versions.length > 0 ? entry.versions : [entry])
          events.emit('backup:restored', { cid: cidOf(content), content, origin, hasFailed })
    }
    return `backup${index}`
  }
}

function call<T>(origin: Machine, perform: (cluster: Cluster, signal: AbortSignal) => Promise<T>): Promise<T> {
  return origin.call((cluster) => withDeadline(REQUEST_TIMEOUT, undefined, (signal) => perform(cluster, signal)))
}

function cidOf({ pin, requests }: BackupContent): string {
  const cid = pin?.cid ?? requests[0]?.cid
  return cid === undefined ? '' : cidToText(cid)
}
