import { UploadIcon } from 'lucide-preact'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { sourcesOfDrop, sourcesOfFiles } from '../../logic/dropped.ts'
import type { UploadSource } from '../../logic/dropped.ts'
import { perform } from '../../state/notices.ts'

/**
 * Makes a file input choose a directory. The attribute is nonstandard, so Preact has no type for it, but all browsers
 * support it.
 */
const DIRECTORY = { webkitdirectory: true }

/** Takes files and directories that are dropped or chosen. */
export function DropZone({ onFiles }: { onFiles: (sources: readonly UploadSource[]) => Promise<void> }): JSX.Element {
  const [isOver, setIsOver] = useState(false)
  const take = (chosen: Promise<readonly UploadSource[]> | readonly UploadSource[]): void =>
    void perform(async () => {
      const sources = await chosen
      if (sources.length === 0) throw new Error('There are no files in that. Choose or drop files or directories.')
      await onFiles(sources)
    }, undefined)
  const drop = (event: DragEvent): void => {
    event.preventDefault()
    setIsOver(false)
    if (event.dataTransfer) take(sourcesOfDrop(event.dataTransfer))
  }
  const choose = ({ currentTarget }: { currentTarget: HTMLInputElement }): void => {
    take(sourcesOfFiles([...(currentTarget.files ?? [])]))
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
      <p class="hint">Browsers omit the empty subdirectories of a chosen directory. To keep them, drop it here.</p>
    </div>
  )
}
