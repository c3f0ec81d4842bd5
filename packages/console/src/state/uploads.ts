import type { AddParams } from '@ipfs-cluster/api'
import { signal } from '@preact/signals'
import type { CID } from 'multiformats/cid'
import { changedFile } from '../logic/changed-file.ts'
import type { UploadSource } from '../logic/dropped.ts'
import { messageOf } from '../logic/message.ts'
import { callerName, isRefusal, openClient, untilAccepted } from './api.ts'
import { refresh } from './live.ts'
import { uploadFetch } from './upload-fetch.ts'
import { notify, notifyOfWarning } from './notices.ts'

/** Content to add, with the options that were chosen for it. */
interface Job extends UploadSource {
  readonly params: Partial<AddParams>
  /** Makes the upload an edit of this alias. Its name is then the path. */
  readonly alias?: string
}

export interface Upload extends Job {
  readonly id: number
  readonly state: 'waiting' | 'sending' | 'added' | 'failed'
  /** Bytes sent so far. At `size`, the peer is still building the DAG. */
  readonly sent: number
  /** Root of the added content. An edit has none. */
  readonly cid?: CID | undefined
  /** Why it failed, or what is wrong although it was added; empty if nothing is. */
  readonly error: string
}

/** Uploads of this tab. They go on while other screens are open. */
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

/** False for an upload with a file that was changed or deleted: it has to be chosen again. */
export function canRetry({ state, entries }: Upload): boolean {
  return state === 'failed' && entries.length > 0
}

/** Sends a failed upload again. Blocks that the peer has already are not stored twice. */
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
    const cid = await addOnceAccepted(id, source, signal)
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

/** Waits for the user if a login has expired. Only then are the files sent: a refusal might come after gigabytes. */
async function addOnceAccepted(id: number, source: Job, signal: AbortSignal): Promise<CID | undefined> {
  for (;;) {
    await untilAccepted(signal)
    change(id, { state: 'sending', sent: 0 })
    try {
      return await add(id, source, signal)
    } catch (error) {
      // The user may have logged in since it was sent.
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
