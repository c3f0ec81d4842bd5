import type { FileInfo } from '@ipfs-cluster/api'
import { ChevronRight, ExternalLink } from 'lucide-preact'
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Data } from '../../components/data.tsx'
import { Card } from '../../components/layout.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { formatBytes, formatCount } from '../../logic/format.ts'
import { client } from '../../state/api.ts'
import { useGatewayUrl } from '../../state/gateway.ts'
import { loadPreview, MAX_ENTRIES, MAX_TEXT } from '../../state/preview.ts'
import type { Preview } from '../../state/preview.ts'
import { linkTo, route } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'

/**
 * A file browser for the content of a pin. Files are shown as text, or as an image whose type cannot contain a script,
 * so pinned content never runs as a page of this origin.
 *
 * @param isStored - false if no peer has the content, so that reading it would wait in vain
 */
export function Content({ cid, isStored }: { cid: string; isStored: boolean }): JSX.Element {
  const path = route.value.query.get('path') ?? ''
  const segments = path === '' ? [] : path.split('/')
  const base = useGatewayUrl()
  const url = [base, 'ipfs', cid, ...segments.map(encodeURIComponent)].join('/')
  const gateway = base !== undefined && (
    <a href={url} target="_blank" rel="noopener noreferrer">
      Open in the gateway <ExternalLink size={14} aria-hidden="true" />
    </a>
  )
  return (
    <Card title="Content" actions={gateway}>
      {path !== '' && (
        <nav class="breadcrumbs" aria-label="Path">
          {['Root', ...segments.slice(0, -1)].flatMap((name, depth) => [
            <a key={depth} href={linkTo('pin', cid, { path: segments.slice(0, depth).join('/') })}>
              <Untrusted text={name} max={60} />
            </a>,
            <ChevronRight key={`${depth}/`} size={14} aria-hidden="true" />
          ])}
          <Untrusted text={segments.at(-1) ?? ''} />
        </nav>
      )}
      {isStored ? (
        <PreviewOf key={path} cid={cid} path={path} />
      ) : (
        <p class="muted">No running peer has this content, so there is no preview.</p>
      )}
    </Card>
  )
}

function PreviewOf({ cid, path }: { cid: string; path: string }): JSX.Element {
  const load = (signal: AbortSignal): Promise<Preview> => loadPreview(path === '' ? cid : `${cid}/${path}`, signal)
  const loaded = useLoaded(load, [client.value, cid, path], { isRenewed: false })
  return <Data of={loaded}>{(preview) => <Shown cid={cid} path={path} preview={preview} />}</Data>
}

function Shown({ cid, path, preview }: { cid: string; path: string; preview: Preview }): JSX.Element {
  switch (preview.kind) {
    case 'directory':
      return <Directory cid={cid} path={path} entries={preview.entries} />
    case 'text':
      return (
        <>
          <pre tabIndex={0}>{preview.text}</pre>
          {preview.isCut && <p class="hint">Showing the first {formatBytes(MAX_TEXT)}.</p>}
        </>
      )
    case 'image':
      return <Image image={preview.image} name={path} />
    case 'other':
      return <p>No preview is available. To download the file, run: {`ipfs-cluster-ctl get ${cid}`}</p>
  }
}

interface DirectoryProps {
  readonly cid: string
  readonly path: string
  readonly entries: readonly FileInfo[]
}

function Directory({ cid, path, entries }: DirectoryProps): JSX.Element {
  return (
    <>
      {entries.length === 0 && <p class="muted">The directory is empty.</p>}
      <div class="files">
        <table class="wide" data-rows>
          <tbody>
            {entries.map(({ name, type, size }) => (
              <tr key={name}>
                <td class="name">
                  <a href={linkTo('pin', cid, { path: path === '' ? name : `${path}/${name}` })}>
                    <Untrusted text={name} />
                  </a>
                </td>
                <td class="number">{type === 'file' ? formatBytes(size) : type}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {entries.length === MAX_ENTRIES && <p class="hint">Showing the first {formatCount(MAX_ENTRIES)} entries.</p>}
    </>
  )
}

function Image({ image, name }: { image: Blob; name: string }): JSX.Element {
  const [url, setUrl] = useState<string>()
  useEffect(() => {
    const made = URL.createObjectURL(image)
    setUrl(made)
    return () => URL.revokeObjectURL(made)
  }, [image])
  return <img class="preview" src={url} alt={name || 'Content of this pin'} />
}
