import { cidToText, RETENTION_RULES, retentionChanges, retentionText } from '@ipfs-cluster/api'
import type { Alias, AliasVersion, RetentionRule } from '@ipfs-cluster/api'
import { Link2 } from 'lucide-preact'
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Data } from '../../components/data.tsx'
import { Dialog, DialogButton } from '../../components/dialog.tsx'
import { Field } from '../../components/fields.tsx'
import { Identifier } from '../../components/identifier.tsx'
import { Card, Heading, Notes, Table } from '../../components/layout.tsx'
import { ListCard } from '../../components/list-card.tsx'
import { State } from '../../components/state.tsx'
import type { Tone } from '../../components/state.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { Usage } from '../../components/usage.tsx'
import { accessTo, newestVersion, utcTime } from '../../logic/aliases.ts'
import type { NamedVersion } from '../../logic/aliases.ts'
import { formText } from '../../logic/form-text.ts'
import { counted, formatBytes, formatCount, formatDuration } from '../../logic/format.ts'
import { ageInCluster } from '../../state/ages.ts'
import { caller, can, client } from '../../state/api.ts'
import { notifyOfWarning } from '../../state/notices.ts'
import { goTo, linkTo, route } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { AliasFiles, Forks } from './alias-files.tsx'

const TONES: Readonly<Record<string, Tone>> = {
  current: 'good',
  pending: 'busy',
  retrying: 'warn',
  previous: 'unknown',
  failed: 'bad'
}

const ACCESS_NOTES = { own: '', write: 'Shared with you.', read: 'Shared with you, read-only.' }

const RULE_LABELS: Readonly<Record<RetentionRule, string>> = {
  keep: 'Newest versions',
  keepDaily: 'Days',
  keepWeekly: 'Weeks',
  keepMonthly: 'Months',
  keepYearly: 'Years'
}

/** Lists the aliases, or shows the files and the history of the alias in the route. */
export function AliasesScreen(): JSX.Element {
  return route.value.item === '' ? <AliasList /> : <AliasHistory key={route.value.item} name={route.value.item} />
}

function AliasList(): JSX.Element {
  const loaded = useLoaded((signal) => client.value.aliases.list({ signal }), [client.value])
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
        command="alias ls"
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
        {alias && access !== 'read' && can('aliases:write') && <NewVersion name={name} />}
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

function Versions({ alias }: { alias: Alias }): JSX.Element {
  const access = accessTo(alias, caller.value)
  return (
    <Card title="Versions">
      <Notes lines={[alias.followError]} />
      <Table
        rows={alias.versions}
        keyOf={({ version }) => version}
        columns={[
          ['Created', (version) => <VersionDate alias={alias} version={version} />, 'name whole'],
          ['Version', (version) => <VersionName alias={alias} version={version} />, 'whole'],
          ['State', (version) => <VersionState version={version} />, 'whole'],
          ['Size', ({ size }) => (size === undefined ? '–' : formatBytes(size)), 'number'],
          ['Added', ({ addedBytes }) => (addedBytes === undefined ? '–' : formatBytes(addedBytes)), 'number'],
          ['Kept by', keptByText],
          ['CID', ({ cid }) => <Identifier text={cidToText(cid)} isShort />]
        ]}
        actions={
          access !== 'read' && can('aliases:write') && ((version) => <VersionActions alias={alias} version={version} />)
        }
      />
    </Card>
  )
}

/** Opens the files of a version, at the path that is open. */
function VersionDate({ alias, version }: NamedVersion): JSX.Element {
  const { query } = route.value
  const date = utcTime(version.created)
  const id = version === newestVersion(alias) ? '' : version.version
  const href = linkTo('aliases', alias.name, { version: id, path: query.get('path') ?? '' })
  const isOpen = [id, version.version].includes(query.get('version') ?? '')
  return (
    <>
      {can('content:read') ? (
        <a href={href} aria-current={isOpen || undefined}>
          {date}
        </a>
      ) : (
        date
      )}
      <Notes lines={[ageInCluster(version.created.toMilliseconds())]} />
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

function keptByText({ state, keptBy = [] }: AliasVersion): string {
  if (keptBy.length === 0) return state === 'failed' ? '–' : 'no rule'
  return keptBy.filter((reason) => reason !== 'current' || keptBy.length === 1).join(', ')
}

function VersionName({ alias, version: described }: NamedVersion): JSX.Element {
  const { version, cid, name, author, isEdit, isFork, isIncomplete } = described
  // Sharing an alias does not grant access to its pins.
  const hasPin = accessTo(alias, caller.value) === 'own'
  return (
    <>
      {hasPin ? <a href={linkTo('pin', cidToText(cid))}>{version}</a> : version}{' '}
      {isFork ? <State tone="warn">fork</State> : isEdit && <span class="badge">edit</span>}{' '}
      {isIncomplete && <State tone="warn">incomplete</State>}
      <Notes lines={[name, author === '' || author === caller.value?.name ? '' : `by ${author}`]} />
    </>
  )
}

function VersionActions({ alias, version: { version, state } }: NamedVersion): JSX.Element {
  const { name } = alias
  return (
    <>
      {state === 'previous' && (
        <DialogButton
          label="Roll back"
          subject={version}
          title={`Roll back ${name} to version ${version}?`}
          isDangerous
          done="Rollback started."
          onSubmit={() => client.value.aliases.rollback(name, { to: version })}
        >
          <p>This adds a version with the earlier content. Visitors get it as soon as its replicas are confirmed.</p>
        </DialogButton>
      )}
      {state !== 'current' && accessTo(alias, caller.value) === 'own' && can('pins:write') && (
        <DialogButton
          label="Remove"
          subject={version}
          title={`Remove version ${version} of ${name}?`}
          isDangerous
          done="Version moved to the trash."
          onSubmit={() => client.value.aliases.removeVersion(name, version)}
        >
          <p>The version moves to the trash. The other versions stay.</p>
        </DialogButton>
      )}
    </>
  )
}

/** Shows which versions the rules would remove, before it stores them. */
function ChangeRetention({ alias }: { alias: Alias }): JSX.Element {
  const [removed, setRemoved] = useState<AliasVersion[]>()
  const submit = async (form: FormData): Promise<void> => {
    const settings = retentionChanges((rule) => Number(formText(form, rule)))
    const dryRun = removed === undefined
    const { versions } = await client.value.aliases.change(alias.name, settings, { dryRun })
    setRemoved(dryRun ? versions.filter(({ state, keptBy }) => state !== 'failed' && keptBy?.length === 0) : undefined)
  }
  const [isOpen, setIsOpen] = useState(false)
  const close = (): void => {
    setIsOpen(false)
    setRemoved(undefined)
  }
  return (
    <>
      <button type="button" onClick={() => setIsOpen(true)}>
        Retention
      </button>
      {isOpen && (
        <Dialog
          title={`Retention of ${alias.name}`}
          action={removed === undefined ? 'Preview' : 'Save'}
          isDangerous={removed !== undefined && removed.length > 0}
          done={removed && 'Retention saved.'}
          onSubmit={submit}
          onInput={() => setRemoved(undefined)}
          onClose={close}
        >
          <p>Any rule can keep a version. Days and longer periods count only if they have one.</p>
          {RETENTION_RULES.map((rule) => (
            <Field
              key={rule}
              label={RULE_LABELS[rule]}
              name={rule}
              type="number"
              min={rule === 'keep' ? 1 : 0}
              value={String(alias[rule])}
              isRequired
            />
          ))}
          <div role="status">
            {removed && <p>This removes {counted(removed.length, 'version')}.</p>}
            <Notes lines={removed?.map(({ created, version }) => `${utcTime(created)}, version ${version}`) ?? []} />
          </div>
        </Dialog>
      )}
    </>
  )
}

function VersionState({
  version: { state, reason, isUnavailable = false, isDamaged = false, hasAcceptedLoss = false },
  note = ''
}: {
  version: AliasVersion
  note?: string
}): JSX.Element {
  return (
    <>
      <State tone={isUnavailable ? 'bad' : (TONES[state] ?? 'unknown')}>{state}</State>
      <Notes
        lines={[
          isUnavailable && !isDamaged ? 'No peer that is up has its content.' : '',
          isDamaged ? 'It has lost blocks. The other files can be restored.' : '',
          hasAcceptedLoss ? 'It lacks blocks whose loss is accepted.' : '',
          reason,
          note
        ]}
      />
    </>
  )
}

/**
 * A button that deploys a version.
 *
 * @param name - the name of the alias. By default, the dialog asks for the name.
 */
function NewVersion({ name }: { name?: string }): JSX.Element {
  const deploy = (form: FormData): Promise<unknown> =>
    client.value.aliases
      .set(name ?? formText(form, 'alias').trim(), {
        target: formText(form, 'target').trim(),
        name: formText(form, 'description')
      })
      .then(notifyOfWarning)
  return (
    <DialogButton
      label="Deploy a version"
      title="Deploy a version"
      isMain={name === undefined}
      done="Version added. The alias switches when the content is replicated."
      onSubmit={deploy}
    >
      {name === undefined && <Field label="Name" name="alias" placeholder="www" isRequired />}
      <Field
        label="CID or path"
        name="target"
        placeholder="bafy…"
        hint="To deploy local files, use the Add screen."
        isRequired
      />
      <Field label="Description" name="description" />
    </DialogButton>
  )
}
