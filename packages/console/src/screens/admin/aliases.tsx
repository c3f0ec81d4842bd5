import { cidToText } from '@ipfs-cluster/api'
import type { AliasVersion } from '@ipfs-cluster/api'
import { Link2 } from 'lucide-preact'
import type { JSX } from 'preact'
import { Data } from '../../components/data.tsx'
import { DialogButton } from '../../components/dialog.tsx'
import { Field } from '../../components/fields.tsx'
import { Card, Heading, Notes, Table } from '../../components/layout.tsx'
import { ListCard } from '../../components/list-card.tsx'
import { State } from '../../components/state.tsx'
import type { Tone } from '../../components/state.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { formText } from '../../logic/form-text.ts'
import { ageInCluster } from '../../state/ages.ts'
import { can, client } from '../../state/api.ts'
import { goTo, linkTo, route } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { formatCount } from '../../texts/format.ts'
import { texts } from '../../texts/index.ts'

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
  const t = texts.value
  const loaded = useLoaded((signal) => client.value.aliases.list({ signal }), [client.value])
  return (
    <>
      <Heading title={t.screens.aliases} lead={t.aliases.lead}>
        {can('aliases:write') && <NewVersion />}
      </Heading>
      <ListCard
        of={loaded}
        icon={Link2}
        empty={t.aliases.none}
        command="alias ls"
        keyOf={({ name }) => name}
        columns={[
          [
            t.pins.name,
            ({ name }) => (
              <a href={linkTo('aliases', name)}>
                <Untrusted text={name} />
              </a>
            ),
            'name'
          ],
          [t.aliases.current, ({ version }) => version ?? '–'],
          [
            t.aliases.newest,
            ({ versions: [newest], followError }) => newest && <VersionState version={newest} note={followError} />
          ],
          [t.aliases.deployed, ({ versions: [newest] }) => newest && ageInCluster(newest.created.toMilliseconds())],
          [t.aliases.versions, ({ versions }) => formatCount(versions.length), 'number']
        ]}
      />
    </>
  )
}

function AliasHistory({ name }: { name: string }): JSX.Element {
  const t = texts.value
  const loaded = useLoaded((signal) => client.value.aliases.get(name, { signal }), [client.value])
  const remove = async (): Promise<void> => {
    await client.value.aliases.remove(name)
    goTo('aliases')
  }
  const canWrite = can('aliases:write')
  return (
    <>
      <Heading title={<Untrusted text={name} />} lead={loaded.value && t.aliases.keeps(loaded.value.keep)}>
        {canWrite && loaded.value && (
          <>
            <NewVersion name={name} />
            <DialogButton
              label={t.remove}
              title={t.removeNamed(name)}
              isDangerous
              done={t.aliases.removed}
              onSubmit={remove}
            >
              <p>{t.aliases.removeMeaning}</p>
            </DialogButton>
          </>
        )}
      </Heading>
      <Data of={loaded}>
        {({ versions, followError }) => (
          <Card title={t.aliases.versions}>
            <Notes lines={[followError]} />
            <Table
              rows={versions}
              keyOf={({ version }) => version}
              columns={[
                [t.peers.version, ({ version, cid }) => <a href={linkTo('pin', cidToText(cid))}>{version}</a>, 'name'],
                [t.peers.state, (version) => <VersionState version={version} />],
                [t.aliases.description, (version) => <Untrusted text={version.name} max={80} />],
                [t.aliases.deployed, ({ created }) => ageInCluster(created.toMilliseconds())],
                [t.pins.cid, ({ cid }) => cidToText(cid), 'cid']
              ]}
              actions={
                canWrite &&
                (({ version, state }) =>
                  state === 'previous' && (
                    <DialogButton
                      label={t.aliases.rollBack}
                      subject={version}
                      title={t.aliases.rollBackTitle(name, version)}
                      isDangerous
                      done={t.aliases.rolledBack}
                      onSubmit={() => client.value.aliases.rollback(name, { to: version })}
                    >
                      <p>{t.aliases.rollBackMeaning}</p>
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
      <State tone={TONES[state] ?? 'unknown'}>{texts.value.aliases.states[state] ?? state}</State>
      <Notes lines={[reason, note]} />
    </>
  )
}

/** @param name - the alias. Without it, the dialog asks for one. */
function NewVersion({ name }: { name?: string }): JSX.Element {
  const t = texts.value
  const deploy = (form: FormData): Promise<unknown> =>
    client.value.aliases.set(name ?? formText(form, 'alias').trim(), {
      target: formText(form, 'target').trim(),
      name: formText(form, 'description')
    })
  return (
    <DialogButton label={t.aliases.deploy} title={t.aliases.deploy} isMain done={t.aliases.deploying} onSubmit={deploy}>
      {name === undefined && <Field label={t.pins.name} name="alias" placeholder="www" isRequired />}
      <Field label={t.add.path} name="target" placeholder="bafy…" hint={t.aliases.uploadHint} isRequired />
      <Field label={t.aliases.description} name="description" />
    </DialogButton>
  )
}
