import { cidToText } from '@ipfs-cluster/api'
import type { Alias, AliasEdit } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Dialog, DialogButton } from '../../components/dialog.tsx'
import { Field } from '../../components/fields.tsx'
import { Card } from '../../components/layout.tsx'
import { State } from '../../components/state.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { accessTo, newestVersion, serveCommand, utcTime } from '../../logic/aliases.ts'
import { asOne, sourcesOfFiles } from '../../logic/dropped.ts'
import type { UploadSource } from '../../logic/dropped.ts'
import { formText } from '../../logic/form-text.ts'
import { caller, can, client } from '../../state/api.ts'
import { notifyOfWarning } from '../../state/notices.ts'
import { goTo, linkTo, route } from '../../state/route.ts'
import { startUpload, uploads } from '../../state/uploads/uploads.ts'
import { Uploads } from '../add/uploads.tsx'
import { Content } from '../pins/content.tsx'
import { ReplacedFiles } from './deployment.tsx'

const KEPT = 'This adds a version. Earlier versions stay as they are, until retention removes them.'

/**
 * Shows the files of the version in the route, or by default of the newest version. Only the newest version is
 * editable.
 */
export function AliasFiles({ alias }: { alias: Alias }): JSX.Element {
  const { name } = alias
  const chosen = route.value.query.get('version') ?? ''
  const newest = newestVersion(alias)
  const version = chosen === '' ? newest : alias.versions.find((each) => each.version === chosen)
  const isNewest = version === newest
  const isPlain = !alias.encrypt && caller.value?.encrypt !== true
  const canEdit = isNewest && isPlain && can('aliases:write') && accessTo(alias, caller.value) !== 'read'
  const sent = uploads.value.filter(({ edit }) => edit?.alias === name)
  return (
    <>
      {!isNewest && (
        <p class="outcome">
          {version === undefined ? 'The alias does not have this version.' : 'This is an earlier version.'}{' '}
          <a href={linkTo('aliases', name, { path: route.value.query.get('path') ?? '' })}>Open the newest one</a>
        </p>
      )}
      {version && (
        <Content
          key={chosen}
          title={`Files of ${utcTime(version.created)}`}
          cid={cidToText(version.cid)}
          name={`${name.replace(':', '-')}@${version.version}`}
          isStored={version.state !== 'failed' && (version.isUnavailable !== true || version.isDamaged === true)}
          command={serveCommand({ alias, version })}
          linkOf={(path) => linkTo('aliases', name, { version: chosen, path })}
          edits={canEdit && ((path, isDirectory) => <Edits alias={alias} path={path} isDirectory={isDirectory} />)}
        />
      )}
      {sent.length > 0 && (
        <Card title="Uploads">
          <Uploads rows={sent} />
        </Card>
      )}
    </>
  )
}

interface EditsProps {
  readonly alias: Alias
  readonly path: string
  readonly isDirectory: boolean
}

function Edits({ alias, path, isDirectory }: EditsProps): JSX.Element {
  const edit = async (change: AliasEdit): Promise<void> => {
    notifyOfWarning(await client.value.aliases.edit(alias.name, change))
    goTo('aliases', alias.name, { path: path.split('/').slice(0, -1).join('/') })
  }
  return (
    <>
      {(isDirectory || path !== '') && <UploadFiles alias={alias} path={path} isDirectory={isDirectory} />}
      {path !== '' && (
        <>
          <DialogButton
            label="Move"
            title={`Move or rename ${path}`}
            done="Path moved."
            onSubmit={(form) => edit({ action: 'move', source: path, path: formText(form, 'path') })}
          >
            <Field label="New path" name="path" value={path} hint="Missing directories are created." isRequired />
          </DialogButton>
          <DialogButton
            label={isDirectory ? 'Remove directory' : 'Remove file'}
            action="Remove"
            title={`Remove ${path}${isDirectory ? ' with all of its files' : ''}?`}
            isDangerous
            done="Path removed."
            onSubmit={() => edit({ action: 'remove', path })}
          >
            <p>{KEPT}</p>
          </DialogButton>
        </>
      )}
    </>
  )
}

/** Adds files to a directory, or replaces a file. All files make one version. */
function UploadFiles({ alias, path, isDirectory }: EditsProps): JSX.Element {
  const [chosen, setChosen] = useState<{ readonly sources: readonly UploadSource[] }>()
  const { sources = [] } = chosen ?? {}
  const submit = async (): Promise<void> => {
    // A merge rewrites the whole directory, so a single file is put at its path.
    const merge = sources.length > 1
    const source = asOne(sources)
    const target = isDirectory && !merge ? [path, source.name].filter(Boolean).join('/') : path
    startUpload({ ...source, params: {}, before: alias, edit: { alias: alias.name, path: target, merge } })
    goTo('aliases', alias.name, { path })
  }
  const label = isDirectory ? 'Upload' : 'Replace'
  return (
    <>
      <button type="button" class={isDirectory ? 'main' : undefined} onClick={() => setChosen({ sources: [] })}>
        {label}
      </button>
      {chosen && (
        <Dialog
          action={label}
          title={isDirectory ? `Upload to ${path || alias.name}` : `Replace ${path}`}
          done="Upload started."
          onSubmit={submit}
          onClose={() => setChosen(undefined)}
        >
          <label>
            {isDirectory ? 'Files' : 'New file'}
            <input
              type="file"
              multiple={isDirectory}
              required
              onChange={({ currentTarget }) => setChosen({ sources: sourcesOfFiles([...(currentTarget.files ?? [])]) })}
            />
          </label>
          {isDirectory && sources.length > 0 && (
            <ReplacedFiles
              key={sources.map(({ name }) => name).join('/')}
              alias={alias}
              directory={path}
              paths={sources.map(({ name }) => name)}
            />
          )}
          <p>{KEPT}</p>
        </Dialog>
      )}
    </>
  )
}

/** Explains each fork of an alias, and how to resolve it. */
export function Forks({ alias: { name, versions } }: { alias: Alias }): JSX.Element {
  const forks = versions.filter(({ isFork }) => isFork)
  return (
    <>
      {forks.map(({ version }) => (
        <p key={version} class="outcome">
          <State tone="warn">
            <b>The history has forked.</b>
          </State>{' '}
          The newest version lacks the concurrent edits of{' '}
          <a href={linkTo('aliases', name, { version })}>version {version}</a>. Repeat the edits that you need, and then
          remove that version. To compare the two, run:{' '}
          <span class="cid">
            <Untrusted text={`ipfs-cluster-ctl alias diff ${name} ${version}`} />
          </span>
        </p>
      ))}
    </>
  )
}
