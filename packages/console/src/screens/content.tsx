import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { ContentEntry } from '@ipfs-cluster/api'
import { formatBytes } from '../texts/format.ts'
import { Data } from '../components/data.tsx'
import { Untrusted } from '../components/untrusted.tsx'
import { client } from '../state/api.ts'
import { loadPreview, MAX_ENTRIES, MAX_TEXT } from '../state/preview.ts'
import type { Preview } from '../state/preview.ts'
import { linkTo, route } from '../state/route.ts'
import { useLoaded } from '../state/use-loaded.ts'
import { texts } from '../texts/index.ts'

/**
 * A look into the content of a pin, on demand: it may come from another peer. It is shown as text, or as an image whose
 * type cannot contain a script: whatever was pinned, it never runs as a page of this origin.
 */
export function Content({ cid }: { cid: string }): JSX.Element {
  const t = texts.value.content
  const path = route.value.query.get('path') ?? ''
  const [isOpen, setIsOpen] = useState(path !== '')
  return (
    <details open={isOpen} onToggle={({ currentTarget }) => setIsOpen(currentTarget.open)}>
      <summary>{t.title}</summary>
      {isOpen && (
        <>
          {path !== '' && (
            <p>
              <a href={linkTo('pin', cid, { path: path.split('/').slice(0, -1).join('/') })}>{t.up}</a>{' '}
              <Untrusted text={path} max={500} />
            </p>
          )}
          <PreviewOf key={path} cid={cid} path={path} />
        </>
      )}
    </details>
  )
}

function PreviewOf({ cid, path }: { cid: string; path: string }): JSX.Element {
  const load = (signal: AbortSignal): Promise<Preview> => loadPreview(path === '' ? cid : `${cid}/${path}`, signal)
  const loaded = useLoaded(load, [client.value, cid, path], { isRenewed: false })
  return <Data of={loaded}>{(preview) => <Shown cid={cid} path={path} preview={preview} />}</Data>
}

function Shown({ cid, path, preview }: { cid: string; path: string; preview: Preview }): JSX.Element {
  const t = texts.value.content
  switch (preview.kind) {
    case 'directory':
      return <Directory cid={cid} path={path} entries={preview.entries} />
    case 'text':
      return (
        <>
          <pre tabIndex={0}>{preview.text}</pre>
          {preview.isCut && <p class="hint">{t.first(formatBytes(MAX_TEXT))}</p>}
        </>
      )
    case 'image':
      return <Image image={preview.image} name={path} />
    case 'other':
      return <p>{t.other(`ipfs-cluster-ctl get ${cid}`)}</p>
  }
}

interface DirectoryProps {
  readonly cid: string
  readonly path: string
  readonly entries: readonly ContentEntry[]
}

function Directory({ cid, path, entries }: DirectoryProps): JSX.Element {
  const t = texts.value.content
  return (
    <>
      {entries.length === 0 && <p class="muted">{t.empty}</p>}
      <table>
        <tbody>
          {entries.map(({ name, size }) => (
            <tr key={name}>
              <td>
                <a href={linkTo('pin', cid, { path: path === '' ? name : `${path}/${name}` })}>
                  <Untrusted text={name} />
                </a>
              </td>
              <td class="number">{formatBytes(size)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {entries.length === MAX_ENTRIES && <p class="hint">{t.firstEntries(MAX_ENTRIES)}</p>}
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
  return <img class="preview" src={url} alt={name || texts.value.content.image} />
}
