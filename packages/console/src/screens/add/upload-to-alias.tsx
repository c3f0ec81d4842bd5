import type { AddParams, Alias } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Dialog } from '../../components/dialog.tsx'
import { Names } from '../../components/lists/bulk-bar.tsx'
import { newestVersion } from '../../logic/aliases.ts'
import { asDirectory, asOne, onlyDirectory } from '../../logic/dropped.ts'
import type { UploadSource } from '../../logic/dropped.ts'
import type { Job } from '../../state/uploads/uploads.ts'
import { ReplacedFiles, ReplacedVersion } from '../aliases/deployment.tsx'

const MODES = {
  merge: [
    'Add to its files',
    'The other files stay, and the alias keeps its redundancy. A single directory adds its content, without its name.'
  ],
  replace: ['Replace all of its content', 'The new version contains only this upload.']
} as const

/** An upload to an alias that has content. */
export interface AliasUpload {
  readonly alias: Alias
  /** True if the alias is a single file, to which nothing can be added. */
  readonly isFile: boolean
  readonly chosen: readonly UploadSource[]
  readonly params: Partial<AddParams>
  readonly start: (job: Job) => void
}

/** Asks whether an upload joins the files of an alias or replaces them. A directory is usually a whole site. */
export function UploadToAlias({
  alias,
  isFile,
  chosen,
  params,
  start,
  onClose
}: AliasUpload & { onClose: () => void }): JSX.Element {
  const directory = onlyDirectory(chosen)
  const [mode, setMode] = useState<keyof typeof MODES>(directory === undefined && !isFile ? 'merge' : 'replace')
  const submit = async (): Promise<void> => {
    const common = { chosen, before: alias }
    const edit = { alias: alias.name, path: '', merge: true }
    if (mode === 'merge') return start({ ...asDirectory(chosen), ...common, params: {}, edit })
    // The peer refuses the upload if the alias changes after this dialog has shown it.
    const { version, cid } = newestVersion(alias) ?? {}
    const target = { name: alias.name, ifSeen: version, ifCid: cid }
    start({ ...(isFile ? asOne : asDirectory)(chosen), ...common, params: { ...params, alias: target } })
  }
  const paths = chosen.flatMap(({ entries }) =>
    entries.map(({ name }) => name.slice(directory ? name.indexOf('/') + 1 : 0))
  )
  return (
    <Dialog
      title={`Upload to ${alias.name}`}
      action={mode === 'merge' ? 'Add' : 'Replace'}
      isDangerous={mode === 'replace'}
      onSubmit={submit}
      done="Upload started."
      onClose={onClose}
    >
      {newestVersion(alias) !== alias.versions[0] && (
        <p class="outcome">The latest version has failed or was removed, so this continues from an earlier one.</p>
      )}
      <Names label="Upload" names={chosen.map(({ name }) => name)} />
      <fieldset>
        <legend>{isFile ? 'The alias is a single file.' : 'The alias has content already.'}</legend>
        {(isFile ? (['replace'] as const) : (['merge', 'replace'] as const)).map((each) => (
          <label key={each} class="choice">
            <input type="radio" name="mode" checked={each === mode} onChange={() => setMode(each)} />
            <span>
              {MODES[each][0]}
              <small>{MODES[each][1]}</small>
            </span>
          </label>
        ))}
      </fieldset>
      {mode === 'merge' ? (
        <ReplacedFiles alias={alias} directory="" paths={paths} />
      ) : (
        <ReplacedVersion alias={alias} />
      )}
    </Dialog>
  )
}
