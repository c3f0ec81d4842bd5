import { parseTypedPath, retentionText } from '@ipfs-cluster/api'
import type { Alias } from '@ipfs-cluster/api'
import { Link2 } from 'lucide-preact'
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Data } from '../../components/data.tsx'
import { Dialog, DialogButton } from '../../components/dialog.tsx'
import { Field } from '../../components/fields.tsx'
import { Heading, Notes } from '../../components/layout.tsx'
import { removal } from '../../components/lists/bulk-bar.tsx'
import { ListCard } from '../../components/lists/list-card.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { Usage } from '../../components/usage.tsx'
import { accessTo } from '../../logic/aliases.ts'
import { formText } from '../../logic/form-text.ts'
import { counted, formatCount, formatDuration } from '../../logic/format.ts'
import { newestFirst } from '../../logic/newest-first.ts'
import { ageInCluster } from '../../state/ages.ts'
import { caller, can, client } from '../../state/api.ts'
import { findAlias } from '../../state/find-alias.ts'
import { goTo, linkTo, route } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { AliasFiles, Forks } from './alias-files.tsx'
import { deploy, ReplacedVersion } from './deployment.tsx'
import { ChangeRetention } from './retention.tsx'
import { Versions, VersionState } from './versions.tsx'

const REMOVE = removal<Alias>(
  'Remove',
  'Sites that use these aliases stop working, and their histories move to the trash.',
  ({ name }) => client.value.aliases.remove(name),
  (count) => `${counted(count, 'alias', 'aliases')} removed.`
)

const ACCESS_NOTES = { own: '', write: 'Shared with you.', read: 'Shared with you, read-only.' }

/** Lists the aliases, or shows the files and the history of the alias in the route. */
export function AliasesScreen(): JSX.Element {
  return route.value.item === '' ? <AliasList /> : <AliasHistory key={route.value.item} name={route.value.item} />
}

function AliasList(): JSX.Element {
  const loaded = useLoaded(
    async (signal) => newestFirst(await client.value.aliases.list({ signal }), ({ versions }) => versions[0]?.created),
    [client.value]
  )
  return (
    <>
      <Heading
        title="Aliases"
        lead="An alias is a stable name for changing content, such as a website or a series of snapshots."
      >
        {can('aliases:write') && <NewVersion />}
      </Heading>
      <Usage />
      <ListCard
        of={loaded}
        icon={Link2}
        empty="There are no aliases. Deploy a version, or enter an alias when you upload a directory."
        name="aliases"
        textOf={({ name }) => name}
        bulk={can('pins:write') && { noun: ['alias', 'aliases'], labelOf: ({ name }) => name, actions: [REMOVE] }}
        keyOf={({ name }) => name}
        columns={[
          ['Name', (alias) => <AliasName alias={alias} />, 'name'],
          ['Current version', ({ version }) => version ?? '–'],
          [
            'Newest version',
            ({ versions: [newest], followError }) => newest && <VersionState version={newest} note={followError} />
          ],
          ['Changed', ({ versions: [newest] }) => newest && ageInCluster(newest.created.toMilliseconds())],
          ['Versions', ({ versions }) => formatCount(versions.length), 'number']
        ]}
      />
    </>
  )
}

function AliasName({ alias }: { alias: Alias }): JSX.Element {
  return (
    <>
      <a href={linkTo('aliases', alias.name)}>
        <Untrusted text={alias.name} />
      </a>
      <Notes
        lines={[
          ACCESS_NOTES[accessTo(alias, caller.value)],
          alias.encrypt ? 'Encrypted.' : '',
          alias.versions.some(({ isFork }) => isFork) ? 'The history has forked.' : ''
        ]}
      />
    </>
  )
}

function AliasHistory({ name }: { name: string }): JSX.Element {
  const loaded = useLoaded((signal) => client.value.aliases.get(name, { signal }), [client.value])
  const remove = async (): Promise<void> => {
    await client.value.aliases.remove(name)
    goTo('aliases')
  }
  const alias = loaded.value
  const access = alias && accessTo(alias, caller.value)
  const chosen = route.value.query.get('version')
  // The files are above the link that was clicked, so the page scrolls to the top.
  useEffect(() => void scrollTo(0, 0), [chosen])
  return (
    <>
      <Heading title={<Untrusted text={name} />} lead={alias && summaryOf(alias)}>
        {alias && access !== 'read' && can('aliases:write') && <NewVersion alias={alias} />}
        {alias && access === 'own' && can('pins:write') && (
          <>
            <ChangeRetention alias={alias} />
            <DialogButton
              label="Remove alias"
              action="Remove"
              title={`Remove ${name}?`}
              isDangerous
              done="Alias removed."
              onSubmit={remove}
            >
              <p>
                Sites that use this alias stop working, and its history of {counted(alias.versions.length, 'version')}{' '}
                moves to the trash.
              </p>
            </DialogButton>
          </>
        )}
      </Heading>
      <Data of={loaded}>
        {(value) => (
          <>
            <Forks alias={value} />
            {can('content:read') && <AliasFiles alias={value} />}
            <Versions alias={value} />
          </>
        )}
      </Data>
    </>
  )
}

function summaryOf(alias: Alias): string {
  const { encrypt, maxAge, lastSuccess } = alias
  return [
    ACCESS_NOTES[accessTo(alias, caller.value)],
    `Keeps ${retentionText(alias)}.`,
    encrypt ? 'Accepts only encrypted versions.' : '',
    maxAge === 0 ? '' : `Expects a successful run every ${formatDuration(1000 * maxAge)}.`,
    lastSuccess.isZero ? '' : `Last successful run: ${ageInCluster(lastSuccess.toMilliseconds())}.`
  ].join(' ')
}

/**
 * A button that deploys a version.
 *
 * @param alias - by default, the dialog asks for the name, and asks again if that alias has content
 */
function NewVersion({ alias }: { alias?: Alias }): JSX.Element {
  // The dialog keeps the alias as it has shown it.
  const [opened, setOpened] = useState<{ shown: Alias | undefined }>()
  const submit = async (form: FormData): Promise<string | undefined> => {
    const name = alias?.name ?? formText(form, 'alias').trim()
    const version = {
      target: parseTypedPath(formText(form, 'target').trim()).text,
      name: formText(form, 'description')
    }
    const current = await findAlias(name)
    const isShown =
      current?.name === opened?.shown?.name && current?.versions[0]?.version === opened?.shown?.versions[0]?.version
    return current === undefined || isShown ? deploy(name, version, current) : void setOpened({ shown: current })
  }
  return (
    <>
      <button type="button" class={alias ? undefined : 'main'} onClick={() => setOpened({ shown: alias })}>
        Deploy a version
      </button>
      {opened && (
        <Dialog
          title="Deploy a version"
          action="Deploy a version"
          done={(text) => text}
          onSubmit={submit}
          onClose={() => setOpened(undefined)}
        >
          {alias === undefined && <Field label="Name" name="alias" placeholder="www" isRequired />}
          <Field
            label="CID or path"
            name="target"
            placeholder="bafy…"
            hint="To deploy local files, use the Add screen."
            isRequired
          />
          <Field label="Description" name="description" />
          <div role="status">{opened.shown && <ReplacedVersion alias={opened.shown} />}</div>
        </Dialog>
      )}
    </>
  )
}
