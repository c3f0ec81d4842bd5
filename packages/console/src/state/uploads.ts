import type { AddParams } from '@ipfs-cluster/api'
import { signal } from '@preact/signals'
import type { CID } from 'multiformats/cid'
import { changedFile } from '../logic/changed-file.ts'
import type { UploadSource } from '../logic/dropped.ts'
import { REPLICAS_LABELS } from '../logic/labels.ts'
import { messageOf, withFactorHint } from '../logic/message.ts'
import { callerName, isRefusal, openClient, untilAccepted } from './api.ts'
import { refresh } from './live.ts'
import { uploadFetch } from './upload-fetch.ts'
import { notify, notifyOfWarning } from './notices.ts'

/** Content to add, with the options that were chosen for it. */
interface Job extends UploadSource {
  readonly params: Partial<AddParams>
  /** Makes the upload an edit of this alias. `name` is then the path within the alias. */
  readonly alias?: string
}

export interface Upload extends Job {
  readonly id: number
  readonly state: 'waiting' | 'sending' | 'added' | 'failed'
  /** Bytes sent so far. At `size`, the peer is still building the DAG. */
  readonly sent: number
  /** The root of the added content. Absent for an edit. */
  readonly cid?: CID | undefined
  /** The reason for a failure, or a warning about added content. Empty if there is no problem. */
  readonly error: string
}

/** The uploads of this tab, which continue while other screens are open. */
export const uploads = signal<readonly Upload[]>([])

const aborts = new Map<number, AbortController>()
let lastId = 0
let queue = Promise.resolve()

// The next user of this tab must neither see nor send the files of the previous one.
callerName.subscribe(() => uploads.value.forEach(({ id }) => cancelUpload(id)))

/** Adds files and directories, one after the other. */
export function upload(sources: readonly UploadSource[], params: Partial<AddParams>): void {
  for (const source of sources) start({ ...source, params })
}

/** Puts a file at a path of a plain alias, after the other uploads. */
export function uploadToPath(alias: string, path: string, source: UploadSource): void {
  start({ ...source, name: path, params: {}, alias })
}

/** True if a failed upload can be retried. A file that was changed or deleted must be chosen again. */
export function canRetry({ state, entries }: Upload): boolean {
  return state === 'failed' && entries.length > 0
}

/** Sends a failed upload again. Blocks that the peer already stores are not stored twice. */
export function retryUpload(failed: Upload): void {
  change(failed.id, { state: 'waiting', sent: 0, error: '' })
  enqueue(failed.id, failed)
}

export function cancelUpload(id: number): void {
  aborts.get(id)?.abort()
  aborts.delete(id)
  uploads.value = uploads.value.filter((each) => each.id !== id)
}

/** True while leaving the page would interrupt an upload. */
export function isUploading(): boolean {
  return uploads.value.some(({ state }) => state === 'sending' || state === 'waiting')
}

function start(job: Job): void {
  const id = ++lastId
  uploads.value = [{ ...job, id, state: 'waiting', sent: 0, error: '' }, ...uploads.value]
  enqueue(id, job)
}

function enqueue(id: number, source: Job): void {
  const abort = new AbortController()
  aborts.set(id, abort)
  queue = queue.then(() => send(id, source, abort.signal))
}

async function send(id: number, source: Job, signal: AbortSignal): Promise<void> {
  try {
    const cid = await withFactorHint(addOnceAccepted(id, source, signal), source.params, REPLICAS_LABELS)
    const changed = await changedFile(source.entries)
    const error =
      changed === undefined ? '' : `${changed} changed during the upload and may be inconsistent. Choose it again.`
    change(id, { state: 'added', cid, error, entries: [] })
    // The new version shows the replicas of an edit.
    if (cid === undefined && error === '') {
      cancelUpload(id)
      notify(`Uploaded ${source.name}.`)
    }
  } catch (error) {
    const changed = await changedFile(source.entries)
    if (changed === undefined) change(id, { state: 'failed', error: messageOf(error) })
    else
      change(id, {
        state: 'failed',
        error: `${changed} was not added because it changed after you chose it. Choose it again.`,
        entries: []
      })
  }
  aborts.delete(id)
  refresh()
}

/**
 * Sends the files only after the peer has accepted the login, because a refusal might otherwise come after gigabytes.
 */
async function addOnceAccepted(id: number, source: Job, signal: AbortSignal): Promise<CID | undefined> {
  for (;;) {
    await untilAccepted(signal)
    change(id, { state: 'sending', sent: 0 })
    try {
      return await add(id, source, signal)
    } catch (error) {
      // The next attempt checks the login, because the user may have logged in since the request was sent.
      if (!isRefusal(error)) throw error
      change(id, { state: 'waiting' })
    }
  }
}

async function add(
  id: number,
  { name, entries, size, params: chosen, alias }: Job,
  signal: AbortSignal
): Promise<CID | undefined> {
  const client = openClient(
    uploadFetch((sent) => change(id, { sent })),
    0
  )
  if (alias !== undefined) return void notifyOfWarning(await client.aliases.put(alias, name, entries, { signal }))
  let root: CID | null = null
  const params = { ...chosen, name, streamChannels: false, sizeHint: size }
  for await (const output of client.add(entries, params, { signal })) {
    root = output.cid ?? root
    notifyOfWarning(output)
  }
  if (root === null) throw new Error('the peer has added nothing')
  return root
}

function change(id: number, changes: Partial<Upload>): void {
  uploads.value = uploads.value.map((each) => (each.id === id ? { ...each, ...changes } : each))
}
