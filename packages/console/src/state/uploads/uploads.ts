import { bytesLeft } from '@ipfs-cluster/api'
import type { AddParams, Alias } from '@ipfs-cluster/api'
import { signal } from '@preact/signals'
import type { CID } from 'multiformats/cid'
import { deployedText } from '../../logic/aliases.ts'
import { changedFile } from '../../logic/changed-file.ts'
import type { UploadSource } from '../../logic/dropped.ts'
import { formatBytes } from '../../logic/format.ts'
import { messageOf, withFactorHint } from '../../logic/message.ts'
import { callerName, client, isRefusal, openClient, untilAccepted } from '../api.ts'
import { findAlias } from '../find-alias.ts'
import { refresh } from '../live.ts'
import { uploadFetch } from './upload-fetch.ts'
import { notify, notifyOfWarning } from '../notices.ts'

/** Content to add in one request, with the options that were chosen for it. */
export interface Job extends UploadSource {
  readonly params: Partial<AddParams>
  /** Makes the upload an edit of an alias. */
  readonly edit?: { readonly alias: string; readonly path: string; readonly merge: boolean }
  /** The alias before the upload, if it existed. */
  readonly before?: Alias | undefined
  /** What the user chose on the Add screen, so that a retry can use other options. */
  readonly chosen?: readonly UploadSource[]
  /** True to send content that is larger than the remaining quota. */
  readonly ignoresQuota?: boolean
}

/** The content is larger than the remaining quota, and was not sent. */
class TooLargeError extends Error {}

export interface Upload extends Job {
  readonly id: number
  readonly state: 'waiting' | 'sending' | 'added' | 'failed'
  /** Bytes sent so far. At `size`, the peer is still building the DAG. */
  readonly sent: number
  /** The root of the added content, or of the edited version. */
  readonly cid?: CID | undefined
  /** The reason for a failure, or a warning about added content. Empty if there is no problem. */
  readonly error: string
  /** True if the upload has failed before it was sent, because of the quota. */
  readonly isTooLarge?: boolean
}

/** The uploads of this tab, which continue while other screens are open. */
export const uploads = signal<readonly Upload[]>([])

const aborts = new Map<number, AbortController>()
let lastId = 0
let queue = Promise.resolve()

// The next user of this tab must neither see nor send the files of the previous one.
callerName.subscribe(() => uploads.value.forEach(({ id }) => cancelUpload(id)))

/** True if a failed upload can be retried. A file that was changed or deleted must be chosen again. */
export function canRetry({ state, entries }: Upload): boolean {
  return state === 'failed' && entries.length > 0
}

/** Sends a failed upload again. Blocks that the peer already stores are not stored twice. */
export function retryUpload(failed: Upload, { ignoresQuota = false } = {}): void {
  if (aborts.has(failed.id)) return
  change(failed.id, { state: 'waiting', sent: 0, error: '', isTooLarge: false })
  enqueue(failed.id, { ...failed, ignoresQuota })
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

/** Sends content after the other uploads. */
export function startUpload(job: Job): void {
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
    const cid = await withFactorHint(addOnceAccepted(id, source, signal), source.params)
    const changed = await changedFile(source.entries)
    const error =
      changed === undefined ? '' : `${changed} changed during the upload and may be inconsistent. Choose it again.`
    change(id, { state: 'added', cid, error, entries: [], chosen: [] })
    if (source.params.alias !== undefined) notify(deployedText(source.before, cid))
    if (source.edit !== undefined && error === '') {
      // The new version shows the replicas of an edit.
      cancelUpload(id)
      notify(deployedText(source.before, cid, `Uploaded ${source.name}.`))
    }
  } catch (error) {
    const changed = await changedFile(source.entries)
    if (changed === undefined)
      change(id, { state: 'failed', error: messageOf(error), isTooLarge: error instanceof TooLargeError })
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
      await checkQuota(source, signal)
      await checkStillNew(source)
      return await add(id, source, signal)
    } catch (error) {
      // The next attempt checks the login, because the user may have logged in since the request was sent.
      if (!isRefusal(error)) throw error
      change(id, { state: 'waiting' })
    }
  }
}

/** A refused upload would count toward the quota for a while, so it is not sent at all. */
async function checkQuota({ size, params, edit, ignoresQuota }: Job, signal: AbortSignal): Promise<void> {
  const { user } = await client.value.access.whoami({ signal })
  const [, owner = user?.name] = /^(.*):/.exec(edit?.alias ?? params.alias?.name ?? '') ?? []
  if (ignoresQuota === true || user?.role !== 'user' || owner !== user.name || size <= bytesLeft(user)) return
  throw new TooLargeError(
    `Not sent: it has ${formatBytes(size)}, but only ${formatBytes(Math.max(0, bytesLeft(user)))} of your quota is free. ` +
      'Remove pins, or ask an administrator to raise the quota. It may still fit if you have stored most of it before.'
  )
}

/** An upload can wait behind another one that creates its alias, and must not replace that one without a question. */
async function checkStillNew({ params: { alias }, before }: Job): Promise<void> {
  if (alias !== undefined && before === undefined && (await findAlias(alias.name)) !== undefined)
    throw new Error(`Not sent: ${alias.name} has content by now. Click “Retry” to add to it or to replace it.`)
}

async function add(
  id: number,
  { name, entries, size, params: chosen, edit }: Job,
  signal: AbortSignal
): Promise<CID | undefined> {
  const sender = openClient(
    uploadFetch((sent) => change(id, { sent })),
    0
  )
  if (edit !== undefined) {
    const result = await sender.aliases.put(edit.alias, edit.path, entries, { merge: edit.merge, signal })
    notifyOfWarning(result)
    return result.requested
  }
  let root: CID | null = null
  const params = { ...chosen, name, streamChannels: false, sizeHint: size }
  for await (const output of sender.add(entries, params, { signal })) {
    root = output.cid ?? root
    notifyOfWarning(output)
  }
  if (root === null) throw new Error('the peer has added nothing')
  return root
}

function change(id: number, changes: Partial<Upload>): void {
  uploads.value = uploads.value.map((each) => (each.id === id ? { ...each, ...changes } : each))
}
