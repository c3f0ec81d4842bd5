import { cidToText } from '@ipfs-cluster/api'
import type { AddParams, Alias, PinResult } from '@ipfs-cluster/api'
import { UploadIcon } from 'lucide-preact'
import type { CID } from 'multiformats/cid'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Bar } from '../../components/bar.tsx'
import { Card, Heading } from '../../components/layout.tsx'
import { Replicas } from '../../components/replicas.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { Usage } from '../../components/usage.tsx'
import { sourcesOfDrop, sourcesOfFiles } from '../../logic/dropped.ts'
import type { UploadSource } from '../../logic/dropped.ts'
import { formText } from '../../logic/form-text.ts'
import { formatBytes, formatShare } from '../../logic/format.ts'
import { REPLICAS_LABELS } from '../../logic/labels.ts'
import { withFactorHint } from '../../logic/message.ts'
import { client } from '../../state/api.ts'
import { notifyOfWarning, perform } from '../../state/notices.ts'
import { linkTo } from '../../state/route.ts'
import { cancelUpload, canRetry, retryUpload, upload, uploads } from '../../state/uploads.ts'
import type { Upload } from '../../state/uploads.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { AddOptionFields, addParamsOf, NO_OPTIONS } from './add-options.tsx'

/**
 * Makes a file input choose a directory. The attribute is nonstandard, so Preact has no type for it, but all browsers
 * support it.
 */
const DIRECTORY = { webkitdirectory: true }

/** Uploads files and directories, and pins content from the IPFS network. */
export function AddScreen(): JSX.Element {
  const [options, setOptions] = useState(NO_OPTIONS)
  const params = addParamsOf(options)
  return (
    <>
      <Heading title="Add" />
      <Usage />
      <AddOptionFields options={options} onChange={setOptions} />
      <Card title="Upload">
        <DropZone onFiles={(sources) => upload(sources, params)} />
        {uploads.value.length > 0 && <Uploads rows={uploads.value} />}
      </Card>
      <Card title="Pin content from the IPFS network">
        <PinForm params={params} />
      </Card>
    </>
  )
}

function DropZone({ onFiles }: { onFiles: (sources: readonly UploadSource[]) => void }): JSX.Element {
  const [isOver, setIsOver] = useState(false)
  const drop = (event: DragEvent): void => {
    event.preventDefault()
    setIsOver(false)
    if (event.dataTransfer) void sourcesOfDrop(event.dataTransfer).then(onFiles)
  }
  const choose = ({ currentTarget }: { currentTarget: HTMLInputElement }): void => {
    onFiles(sourcesOfFiles([...(currentTarget.files ?? [])]))
    currentTarget.value = ''
  }
  return (
    <div
      class={isOver ? 'drop over' : 'drop'}
      onDragOver={(event) => {
        event.preventDefault()
        setIsOver(true)
      }}
      onDragLeave={() => setIsOver(false)}
      onDrop={drop}
    >
      <UploadIcon size={32} aria-hidden="true" />
      <p>Drop files or directories here</p>
      <label class="button">
        Choose files
        <input type="file" multiple onChange={choose} />
      </label>
      <label class="button">
        Choose a directory
        <input type="file" {...DIRECTORY} onChange={choose} />
      </label>
    </div>
  )
}

/** Uploads with their progress. */
export function Uploads({ rows }: { rows: readonly Upload[] }): JSX.Element {
  return (
    <table class="wide">
      <thead>
        <tr>
          <th>Name</th>
          <th>State</th>
          <th class="number">Size</th>
          <th>
            <span class="hidden">Actions</span>
          </th>
        </tr>
      </thead>
      <tbody>
        {rows.map((each) => (
          <tr key={each.id}>
            <td data-label="Name">
              {each.cid === undefined ? (
                <Untrusted text={each.name} max={80} />
              ) : (
                <a href={linkTo('pin', cidToText(each.cid))}>
                  <Untrusted text={each.name} max={80} />
                </a>
              )}
            </td>
            <td data-label="State">
              <UploadState upload={each} />
            </td>
            <td data-label="Size" class="number">
              {formatBytes(each.size)}
            </td>
            <td class="actions">
              {canRetry(each) && (
                <button type="button" aria-label={`Retry ${each.name}`} onClick={() => retryUpload(each)}>
                  Retry
                </button>
              )}
              <button type="button" aria-label={`Cancel or hide ${each.name}`} onClick={() => cancelUpload(each.id)}>
                {each.state === 'sending' || each.state === 'waiting' ? 'Cancel' : 'Hide'}
              </button>
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  )
}

function UploadState({ upload: { state, sent, size, cid, error } }: { upload: Upload }): JSX.Element {
  if (state === 'failed' || state === 'added') {
    return (
      <>
        {cid && <ReplicasOf cid={cid} />}
        {error !== '' && (
          <div class="failure">
            <Untrusted text={error} max={500} />
          </div>
        )}
      </>
    )
  }
  if (state === 'waiting') return <>waiting</>
  return (
    <span class="space">
      <Bar used={sent} total={size} isProgress />
      {sent >= size ? 'storing blocks' : `${formatShare(sent, size)} sent`}
    </span>
  )
}

/** Shows the replicas of an added pin while they are being created. */
function ReplicasOf({ cid }: { cid: CID }): JSX.Element {
  const { value } = useLoaded(
    (signal) => client.value.status(cid, { signal, counted: true }),
    [client.value, cidToText(cid)]
  )
  return value === undefined ? <>Loading…</> : <Replicas info={value} />
}

function PinForm({ params: { alias, redundancy, ...placement } }: { params: Partial<AddParams> }): JSX.Element {
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    const form = event.target
    if (!(form instanceof HTMLFormElement)) return
    const fields = new FormData(form)
    const path = formText(fields, 'path').trim()
    const name = formText(fields, 'name')
    const fullPath = path.startsWith('/') ? path : `/ipfs/${path}`
    const pin = async (): Promise<Alias | PinResult> => {
      if (redundancy !== undefined)
        throw new Error(
          'Erasure coding applies only to uploads. To convert pinned content, choose a policy with erasure coding.'
        )
      if (alias === undefined) return client.value.pinPath(fullPath, { ...placement, name }, { keep: true })
      return client.value.aliases.set(alias.name, {
        ...placement,
        metadata: placement.metadata ?? undefined,
        name,
        target: fullPath
      })
    }
    const action = (): Promise<void> => withFactorHint(pin(), placement, REPLICAS_LABELS).then(notifyOfWarning)
    if (await perform(action, 'Pin added. The peers are fetching the content.')) form.reset()
  }
  return (
    <form class="row" onSubmit={(event) => void submit(event)}>
      <label>
        CID or path
        <input name="path" required placeholder="bafy…" spellcheck={false} />
      </label>
      <label>
        Name
        <input name="name" />
      </label>
      <button type="submit" class="main">
        Pin
      </button>
    </form>
  )
}
