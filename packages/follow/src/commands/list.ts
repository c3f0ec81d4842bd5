import { ClusterError, shellWord, stringify } from '@ipfs-cluster/api'
import { ExitError, writeOut } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import { loadIdentity } from '@ipfs-cluster/config'
import { encodingFlag, isJson } from '../encoding.ts'
import { withoutOperatorAdvice } from '../advice.ts'
import { API_TIMEOUT, followerClient } from '../api.ts'
import { doing, FollowCommand } from '../command.ts'
import { exists } from '../files.ts'
import { PROGRAM } from '../globals.ts'
import { formatListedPin } from '../pinset/listed-pin.ts'
import type { ListedPin } from '../pinset/listed-pin.ts'
import { formatProgress, progressOf } from '../pinset/progress.ts'
import { runningPinset } from '../pinset/running.ts'
import { hasSynced, savedStatus } from '../pinset/status.ts'
import { lockedPinsetError } from '../pinset/locked.ts'

const NOT_SYNCED = 'warning: the pinset is not synced yet, so this list may be incomplete\n'

type Show = (pins: readonly ListedPin[]) => Promise<void>

export class List extends FollowCommand {
  static override summary = "list items in the peers' pinset"
  static override usage = ''
  static override flags = { enc: encodingFlag }
  static override description = `
Lists the cluster's pinset. If the peer is running, the list shows the status
of each pin on this peer, such as "pinning". If the peer is stopped, the
command reads the pinset from disk and shows every status as "offline".
`

  async run(): Promise<void> {
    const asJson = isJson(this.input(List).flags.enc)
    await this.requireInitialized()
    const print = asJson ? printJson : formatListedPin
    const lineOf = (pin: ListedPin): string =>
      `${print(pin.error === '' ? pin : { ...pin, error: withoutOperatorAdvice(pin.error) })}\n`
    const show: Show = (pins) => writeOut(this.context.stdout, pins.map(lineOf).join(''))
    const failure = await this.#listRunning(show)
    if (failure !== undefined) await doing('error obtaining the pinset', () => this.#listStored(show, failure))
  }

  /** @returns the error if the peer is offline; undefined if the list is complete */
  async #listRunning(show: Show): Promise<unknown> {
    const statuses: Record<string, number> = {}
    try {
      const client = followerClient(this.directory, this.context.env)
      await client.version({ signal: AbortSignal.timeout(API_TIMEOUT) })
      // A follower of the Go release does not report its sync, so an error causes no warning.
      const isSynced = await client.sync({ signal: AbortSignal.timeout(API_TIMEOUT) }).then(hasSynced, () => true)
      for await (const pins of runningPinset(client)) {
        await show(pins)
        for (const { status } of pins) statuses[status] = (statuses[status] ?? 0) + 1
      }
      const progress = progressOf({ statuses })
      if (progress.pinned < progress.total) this.context.stderr.write(`${formatProgress(progress)}\n`)
      if (!isSynced) this.context.stderr.write(NOT_SYNCED)
      return undefined
    } catch (err) {
      if (err instanceof ApiError) throw refusal(err)
      if (Object.keys(statuses).length > 0) throw err
      return err
    }
  }

  async #listStored(show: Show, failure: unknown): Promise<void> {
    // The datastore and the consensus take longer to load than a running peer takes to list thousands of pins.
    const { findStore, offlinePinset } = await import('../pinset/stored.ts')
    const { location, goDatastore } = await findStore(this.directory)
    if (location !== undefined) {
      const identity = await loadIdentity(this.directory.identity)
      try {
        for await (const pins of offlinePinset(location, identity?.id ?? '')) await show(pins)
      } catch (err) {
        const isLocked = err instanceof ClusterError && err.code === 'ERR_DATASTORE_LOCKED'
        throw isLocked ? await lockedPinsetError(location, failure) : err
      }
    }
    if ((await exists(this.directory.status)) && !(await savedStatus(this.directory)).isSynced)
      this.context.stderr.write(NOT_SYNCED)
    if (goDatastore === undefined) return
    this.context.stderr.write(
      `${goDatastore} is the datastore of a Go peer. To migrate it, run "${PROGRAM} ${shellWord(this.cluster)} run" once\n`
    )
  }
}

function refusal(err: ApiError): ExitError {
  const text = `The Peer API seems to be running but returned with code ${err.status}`
  return new ExitError(`${err.message}\n${text}`, 1, { cause: err })
}

function printJson({ cid, name, status, error }: ListedPin): string {
  return stringify({ cid, name, status, error })
}
