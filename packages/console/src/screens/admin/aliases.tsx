import { cidToText } from '@ipfs-cluster/api'
import type { AliasVersion } from '@ipfs-cluster/api'
import { Link2 } from 'lucide-preact'
import type { JSX } from 'preact'
import { Data } from '../../components/data.tsx'
import { DialogButton } from '../../components/dialog.tsx'
import { Field } from '../../components/fields.tsx'
import { Identifier } from '../../components/identifier.tsx'
import { Card, Heading, Notes, Table } from '../../components/layout.tsx'
import { ListCard } from '../../components/list-card.tsx'
import { State } from '../../components/state.tsx'
import type { Tone } from '../../components/state.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { formText } from '../../logic/form-text.ts'
import { counted, formatCount } from '../../logic/format.ts'
import { ageInCluster } from '../../state/ages.ts'
import { can, client } from '../../state/api.ts'
import { goTo, linkTo, route } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'

const TONES: Readonly<Record<string, Tone>> = {
  current: 'good',
  pending: 'busy',
  retrying: 'warn',
  previous: 'unknown',
  failed: 'bad'
}

/** Aliases, or the history of the one in the route. */
export function AliasesScreen(): JSX.Element {
  return route.value.item === '' ? <AliasList /> : <AliasHistory key={route.value.item} name={route.value.item} />
}

function AliasList(): JSX.Element {
  const loaded = useLoaded((signal) => client.value.aliases.list({ signal }), [client.value])
  return (
    <>
      <Heading title="Aliases" lead="An alias is a stable name for changing content, such as a website.">
        {can('aliases:write') && <NewVersion />}
      </Heading>
      <ListCard
        of={loaded}
        icon={Link2}
        empty="There are no aliases. Deploy a version, or enter an alias when you upload a directory."
        command="alias ls"
        keyOf={({ name }) => name}
        columns={[
          [
            'Name',
            ({ name }) => (
              <a href={linkTo('aliases', name)}>
                <Untrusted text={name} />
              </a>
            ),
            'name'
          ],
          ['Current version', ({ version }) => version ?? '–'],
          [
            'Newest version',
            ({ versions: [newest], followError }) => newest && <VersionState version={newest} note={followError} />
          ],
          ['Deployed', ({ versions: [newest] }) => newest && ageInCluster(newest.created.toMilliseconds())],
          ['Versions', ({ versions }) => formatCount(versions.length), 'number']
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
  const canWrite = can('aliases:write')
  return (
    <>
      <Heading
        title={<Untrusted text={name} />}
        lead={loaded.value && `This alias keeps ${counted(loaded.value.keep, 'version')}.`}
      >
        {canWrite && loaded.value && (
          <>
            <NewVersion name={name} />
            <DialogButton label="Remove" title={`Remove ${name}?`} isDangerous done="Alias removed." onSubmit={remove}>
              <p>Sites that use this alias stop working, and all its versions are unpinned.</p>
            </DialogButton>
          </>
        )}
      </Heading>
      <Data of={loaded}>
        {({ versions, followError }) => (
          <Card title="Versions">
            <Notes lines={[followError]} />
            <Table
              rows={versions}
              keyOf={({ version }) => version}
              columns={[
                ['Version', ({ version, cid }) => <a href={linkTo('pin', cidToText(cid))}>{version}</a>, 'name'],
                ['State', (version) => <VersionState version={version} />],
                ['Description', (version) => <Untrusted text={version.name} max={80} />],
                ['Deployed', ({ created }) => ageInCluster(created.toMilliseconds())],
                ['CID', ({ cid }) => <Identifier text={cidToText(cid)} isShort />]
              ]}
              actions={
                canWrite &&
                (({ version, state }) =>
                  state === 'previous' && (
                    <DialogButton
                      label="Roll back"
                      subject={version}
                      title={`Roll back ${name} to version ${version}?`}
                      isDangerous
                      done="Rollback started."
                      onSubmit={() => client.value.aliases.rollback(name, { to: version })}
                    >
                      <p>
                        This adds a version with the earlier content. Visitors get it as soon as its replicas are
                        confirmed.
                      </p>
                    </DialogButton>
                  ))
              }
            />
          </Card>
        )}
      </Data>
    </>
  )
}

function VersionState({
  version: { state, reason },
  note = ''
}: {
  version: AliasVersion
  note?: string
}): JSX.Element {
  return (
    <>
      <State tone={TONES[state] ?? 'unknown'}>{state}</State>
      <Notes lines={[reason, note]} />
    </>
  )
}

/** @param name - the alias. Without it, the dialog asks for one. */
function NewVersion({ name }: { name?: string }): JSX.Element {
  const deploy = (form: FormData): Promise<unknown> =>
    client.value.aliases.set(name ?? formText(form, 'alias').trim(), {
      target: formText(form, 'target').trim(),
      name: formText(form, 'description')
    })
  return (
    <DialogButton
      label="Deploy a version"
      title="Deploy a version"
      isMain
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
