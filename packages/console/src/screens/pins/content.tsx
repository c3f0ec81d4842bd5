import type { FileInfo } from '@ipfs-cluster/api'
import { ChevronRight, Download, ExternalLink } from 'lucide-preact'
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Data } from '../../components/data.tsx'
import { Identifier } from '../../components/identifier.tsx'
import { Card } from '../../components/layout.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { formatBytes } from '../../logic/format.ts'
import { plainText } from '../../logic/plain-text.ts'
import { client } from '../../state/api.ts'
import { download } from '../../state/downloads.ts'
import { useGatewayUrl } from '../../state/gateway.ts'
import { loadPreview, MAX_TEXT } from '../../state/preview.ts'
import type { Preview } from '../../state/preview.ts'
import { route } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'

/** The number of directory entries that are shown initially. The peer reads one block for each entry. */
const FIRST_ENTRIES = 200

interface ContentProps {
  readonly title: string
  readonly cid: string
  /** Name for a download of the root. */
  readonly name: string
  /** False if no peer stores the content, so that a read would hang. */
  readonly isStored: boolean
  /** Command that opens the content if it is encrypted. */
  readonly command: string
  /** Returns the link to this screen with another path. */
  readonly linkOf: (path: string) => string
  /**
   * Returns the buttons that change the open path.
   *
   * @default none
   */
  readonly edits?: ((path: string, isDirectory: boolean) => ComponentChildren) | false
}

/**
 * A file browser for a pin or a version. Files are shown as text, or as an image whose type cannot contain a script,
 * so pinned content never runs as a page of this origin.
 */
export function Content(props: ContentProps): JSX.Element {
  const { title, cid, isStored } = props
  const path = route.value.query.get('path') ?? ''
  const base = useGatewayUrl()
  const url = [base, 'ipfs', cid, ...namesOf(path).map(encodeURIComponent)].join('/')
  const gateway = base !== undefined && (
    <a href={url} target="_blank" rel="noopener noreferrer">
      Open in the gateway <ExternalLink size={14} aria-hidden="true" />
    </a>
  )
  return (
    <Card title={title} actions={gateway}>
      {isStored ? (
        <OpenPath key={path} {...props} path={path} />
      ) : (
        <p class="muted">No running peer has this content, so there is no preview.</p>
      )}
    </Card>
  )
}

type PathProps = ContentProps & { readonly path: string }

function OpenPath(props: PathProps): JSX.Element {
  const { cid, path, name, edits } = props
  const [limit, setLimit] = useState(FIRST_ENTRIES)
  const source = path === '' ? cid : `${cid}/${path}`
  const loaded = useLoaded((signal) => loadPreview(source, limit, signal), [client.value, source, limit], {
    pause: Infinity
  })
  const kind = loaded.value?.kind
  const isDirectory = kind === 'directory'
  return (
    <>
      {kind !== 'encrypted' && (
        <div class="place">
          <Breadcrumbs {...props} />
          {kind !== undefined && (
            <div class="buttons">
              <button type="button" onClick={() => download(source, namesOf(path).at(-1) ?? name, isDirectory)}>
                {isDirectory ? 'Download as tar' : 'Download'}
              </button>
              {edits && edits(path, isDirectory)}
            </div>
          )}
        </div>
      )}
      <Data of={loaded}>{(preview) => <Shown {...props} preview={preview} />}</Data>
      {loaded.value?.kind === 'directory' && loaded.value.isCut && (
        <button type="button" aria-busy={loaded.isOutdated === true} onClick={() => setLimit(3 * limit)}>
          Show more
        </button>
      )}
    </>
  )
}

function Breadcrumbs({ path, linkOf }: PathProps): JSX.Element {
  const names = namesOf(path)
  return (
    <nav class="breadcrumbs" aria-label="Path">
      {['Root', ...names].slice(0, -1).flatMap((name, depth) => [
        <a key={depth} href={linkOf(names.slice(0, depth).join('/'))}>
          <Untrusted text={name} max={60} />
        </a>,
        <ChevronRight key={`${depth}/`} size={14} aria-hidden="true" />
      ])}
      <Untrusted text={names.at(-1) ?? 'Root'} />
    </nav>
  )
}

function Shown({ preview, ...props }: PathProps & { preview: Preview }): JSX.Element {
  switch (preview.kind) {
    case 'directory':
      return <Directory {...props} entries={preview.entries} />
    case 'text':
      return (
        <>
          <pre tabIndex={0}>{preview.text}</pre>
          {preview.isCut && <p class="hint">Showing the first {formatBytes(MAX_TEXT)}.</p>}
        </>
      )
    case 'image':
      return <Image image={preview.image} name={props.path} />
    case 'encrypted':
      return (
        <>
          <p>This content is encrypted. To open it, run this command on a computer that has your key:</p>
          <p class="outcome">
            <Identifier text={props.command} />
          </p>
          <p class="hint">The console never asks for your private key. Do not enter it in a web page.</p>
        </>
      )
    case 'other':
      return <p class="muted">This file has no preview.</p>
  }
}

function Directory({ cid, path, linkOf, entries }: PathProps & { entries: readonly FileInfo[] }): JSX.Element {
  if (entries.length === 0) return <p class="muted">The directory is empty.</p>
  const pathOf = (name: string): string => (path === '' ? name : `${path}/${name}`)
  return (
    <div class="files">
      <table class="wide" data-rows>
        <tbody>
          {entries.map(({ name, type, size }) => (
            <tr key={name}>
              <td class="name">
                <a href={linkOf(pathOf(name))}>
                  <Untrusted text={name} />
                </a>
              </td>
              <td class="number">
                {type === 'file' ? formatBytes(size) : type}
                <button
                  type="button"
                  class="copy"
                  title="Download"
                  aria-label={`Download ${plainText(name, 80)}`}
                  onClick={() => download(`${cid}/${pathOf(name)}`, name, type !== 'file')}
                >
                  <Download size={16} aria-hidden="true" />
                </button>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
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

function namesOf(path: string): string[] {
  return path === '' ? [] : path.split('/')
}
