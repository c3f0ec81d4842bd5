import type { Datastore } from '@ipfs-cluster/datastore'
import { Schedule } from '../../proto/base.js'
import type { BlockId } from '../blocks/block-id.ts'

/** Milliseconds after which a replica that keeps all blocks folds them, so that it can serve a base. */
const ARCHIVE_FOLD_AGE = 3_600_000

/** Checkpoints per history duration. A block is kept for up to two of their intervals longer than configured. */
const CHECKPOINTS = 8

/** Milliseconds between two checkpoints. */
export function checkpointInterval(history: number): number {
  return foldAge(history) / CHECKPOINTS
}

/**
 * Records the heads if a checkpoint is due. Blocks carry no timestamp, so checkpoints determine how long a replica has
 * stored them.
 *
 * @param history - milliseconds; if it has changed, the age of all blocks starts at zero
 * @param now - milliseconds since the Unix epoch
 */
export function withCheckpoint(schedule: Schedule, history: number, heads: BlockId[], now: number): Schedule {
  const earlier = schedule.history === history ? schedule.checkpoints : []
  // After the clock was set back, a future time would suspend compaction, so times are capped at `now`.
  const checkpoints = earlier.map((checkpoint) => ({ ...checkpoint, time: Math.min(checkpoint.time, now) }))
  const isDue = now - (checkpoints.at(-1)?.time ?? -Infinity) >= checkpointInterval(history)
  return { ...schedule, history, checkpoints: isDue ? [...checkpoints, { time: now, heads }] : checkpoints }
}

/**
 * Splits off the checkpoints that are older than the history. `heads` are the heads of the newest expired checkpoint.
 */
export function takeExpired(schedule: Schedule, now: number): { heads: BlockId[] | undefined; rest: Schedule } {
  const last = schedule.checkpoints.findLastIndex(({ time }) => now - time >= foldAge(schedule.history))
  return {
    heads: schedule.checkpoints[last]?.heads,
    rest: { ...schedule, checkpoints: schedule.checkpoints.slice(last + 1) }
  }
}

/** A malformed schedule is read as an empty one, which only delays compaction. */
export async function loadSchedule(datastore: Datastore, key: string): Promise<Schedule> {
  const bytes = await datastore.get(key)
  try {
    if (bytes !== undefined) return Schedule.decode(bytes)
  } catch {
    // An empty schedule replaces the malformed one.
  }
  return { history: 0, checkpoints: [], dependents: [] }
}

/** Writes the schedule if it has changed. */
export async function storeSchedule(datastore: Datastore, key: string, schedule: Schedule): Promise<void> {
  const bytes = Schedule.encode(schedule)
  const stored = await datastore.get(key)
  if (stored === undefined || Buffer.compare(stored, bytes) !== 0) await datastore.put(key, bytes)
}

function foldAge(history: number): number {
  return history === Infinity ? ARCHIVE_FOLD_AGE : history
}
