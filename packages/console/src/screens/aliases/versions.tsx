import { cidToText } from '@ipfs-cluster/api'
import type { Alias, AliasVersion } from '@ipfs-cluster/api'
import { History } from 'lucide-preact'
import type { JSX } from 'preact'
import { DialogButton } from '../../components/dialog.tsx'
import { Identifier } from '../../components/identifier.tsx'
import { Notes } from '../../components/layout.tsx'
import { removal } from '../../components/lists/bulk-bar.tsx'
import { ListCard } from '../../components/lists/list-card.tsx'
import { State } from '../../components/state.tsx'
import type { Tone } from '../../components/state.tsx'
import { accessTo, newestVersion, utcTime } from '../../logic/aliases.ts'
import type { NamedVersion } from '../../logic/aliases.ts'
import { withControls } from '../../logic/controls.ts'
import { counted, formatBytes } from '../../logic/format.ts'
import { ageInCluster } from '../../state/ages.ts'
import { caller, can, client } from '../../state/api.ts'
import { linkTo, route } from '../../state/route.ts'

const TONES: Readonly<Record<string, Tone>> = {
  current: 'good',
  pending: 'busy',
  retrying: 'warn',
  previous: 'unknown',
  failed: 'bad'
}

/** The history of an alias, the newest version first. */
export function Versions({ alias }: { alias: Alias }): JSX.Element {
  const access = accessTo(alias, caller.value)
  const remove = removal<AliasVersion>(
    'Remove',
    'The versions move to the trash. The current version cannot be removed.',
    ({ version }) => client.value.aliases.removeVersion(alias.name, version),
    (count) => `${counted(count, 'version')} moved to the trash.`
  )
  return (
    <ListCard
      of={{ value: alias.versions }}
      title="Versions"
      icon={History}
      name="versions"
      empty="The alias has no versions."
      textOf={(version) => [labelOf(version), version.author, cidToText(version.cid)].join(' ')}
      bulk={
        access === 'own' &&
        can('pins:write') &&
        alias.versions.length > 2 && { noun: ['version'], labelOf, actions: [remove] }
      }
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
    >
      <Notes lines={[alias.followError]} />
    </ListCard>
  )
}

function labelOf({ created, version, name }: AliasVersion): string {
  return [utcTime(created), `version ${version}`, name].filter(Boolean).join(', ')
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

export function VersionState({
  version: { state, reason, isDenied = false, isUnavailable = false, isDamaged = false, hasAcceptedLoss = false },
  note = ''
}: {
  version: AliasVersion
  note?: string
}): JSX.Element {
  return (
    <>
      <State tone={isUnavailable || isDenied ? 'bad' : (TONES[state] ?? 'unknown')}>
        {isDenied ? 'denied' : state}
      </State>
      <Notes
        lines={[
          isDenied ? 'Its content is on the denylist, so it is not served.' : '',
          isUnavailable && !isDamaged ? 'No peer that is up has its content.' : '',
          isDamaged ? 'It has lost blocks. The other files can be restored.' : '',
          hasAcceptedLoss ? 'It lacks blocks whose loss is accepted.' : '',
          withControls(reason),
          note
        ]}
      />
    </>
  )
}
