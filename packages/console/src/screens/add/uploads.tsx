import { cidToText } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { JSX } from 'preact'
import { ActionButton } from '../../components/action-button.tsx'
import { Bar } from '../../components/bar.tsx'
import { Data } from '../../components/data.tsx'
import { Replicas } from '../../components/replicas.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { formatBytes, formatShare } from '../../logic/format.ts'
import { client } from '../../state/api.ts'
import { linkTo } from '../../state/route.ts'
import { cancelUpload, canRetry, retryUpload } from '../../state/uploads/uploads.ts'
import type { Upload } from '../../state/uploads/uploads.ts'
import { useLoaded } from '../../state/use-loaded.ts'

interface UploadsProps {
  readonly rows: readonly Upload[]
  /** @default sends the upload again with its options */
  readonly onRetry?: (upload: Upload) => Promise<void>
}

/** Uploads with their progress. */
export function Uploads({ rows, onRetry = async (upload) => retryUpload(upload) }: UploadsProps): JSX.Element {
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
            <td data-label="Name" class="name">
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
                <ActionButton label="Retry" subject={each.name} action={() => onRetry(each)} done={undefined} />
              )}
              {canRetry(each) && each.isTooLarge && (
                <button type="button" onClick={() => retryUpload(each, { ignoresQuota: true })}>
                  Send anyway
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
  const loaded = useLoaded(
    (signal) => client.value.status(cid, { signal, counted: true }),
    [client.value, cidToText(cid)]
  )
  return <Data of={loaded}>{(info) => <Replicas info={info} />}</Data>
}
