import { formatByteSize, parseByteSize, ROLES } from '@ipfs-cluster/api'
import type { UserInfo, UserSettings } from '@ipfs-cluster/api'
import { UsersIcon } from 'lucide-preact'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Dialog, DialogButton } from '../../components/dialog.tsx'
import { Checkbox, choicesOf, Field, Select } from '../../components/fields.tsx'
import { Heading } from '../../components/layout.tsx'
import { ListCard } from '../../components/list-card.tsx'
import { State } from '../../components/state.tsx'
import { Quota } from '../../components/usage.tsx'
import { formText, wordsOf } from '../../logic/form-text.ts'
import { take } from '../../logic/take.ts'
import { can, client } from '../../state/api.ts'
import { usePolicyNames } from '../../state/names.ts'
import { linkTo } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { formatBytes, formatCount } from '../../texts/format.ts'
import { texts } from '../../texts/index.ts'
import { NewToken, PublicKeysButton } from './tokens.tsx'

/** Users with their usage, quotas and public keys. */
export function UsersScreen(): JSX.Element {
  const t = texts.value
  const loaded = useLoaded((signal) => take(client.value.access.users({ signal })), [client.value])
  const create = (form: FormData): Promise<unknown> =>
    client.value.access.addUser(formText(form, 'name').trim(), settingsOf(form))
  const quota = (user: UserInfo, used: number, max: number, format: (value: number) => string): JSX.Element | string =>
    user.role === 'user' ? <Quota used={used} max={max} format={format} /> : '–'
  return (
    <>
      <Heading title={t.screens.users} lead={t.users.lead}>
        {can('admin:write') && (
          <DialogButton
            label={t.users.add}
            title={t.users.add}
            action={t.create}
            isMain
            done={t.users.added}
            onSubmit={create}
          >
            <Field label={t.pins.name} name="name" isRequired />
            <UserFields />
          </DialogButton>
        )}
      </Heading>
      <ListCard
        of={loaded}
        icon={UsersIcon}
        empty={t.users.none}
        command="user ls"
        keyOf={({ name }) => name}
        columns={[
          [
            t.pins.name,
            ({ name, role }) => (role === 'user' ? <a href={linkTo('pins', '', { owner: name })}>{name}</a> : name),
            'name'
          ],
          [t.users.role, ({ role }) => <span class="badge">{role}</span>],
          [t.usage.bytes, (user) => quota(user, user.usage.bytes, user.maxBytes, formatBytes)],
          [t.usage.pins, (user) => quota(user, user.usage.pins, user.maxPins, formatCount)],
          [t.pins.policy, ({ policy }) => policy || '–']
        ]}
        actions={can('admin:write') && ((user) => <UserActions user={user} />)}
      />
    </>
  )
}

function UserActions({ user }: { user: UserInfo }): JSX.Element {
  const t = texts.value
  const { name } = user
  return (
    <>
      <NewToken user={name} />
      <EditUser user={user} />
      <PublicKeysButton user={name} />
      <DialogButton
        label={t.remove}
        subject={name}
        title={t.removeNamed(name)}
        isDangerous
        done={t.users.removed}
        onSubmit={(form) =>
          client.value.access.removeUser(name, { unpin: form.has('unpin'), revoke: form.has('revoke') })
        }
      >
        <p>{t.users.removeMeaning}</p>
        <Checkbox label={t.users.unpin(user.usage.pins)} name="unpin" />
        <Checkbox label={t.users.revokeCreated} name="revoke" />
      </DialogButton>
    </>
  )
}

/** Sends only the edited settings, so that concurrent changes to the others are kept. */
function EditUser({ user }: { user: UserInfo }): JSX.Element {
  const t = texts.value
  const [before, setBefore] = useState<UserInfo>()
  const save = (form: FormData): Promise<unknown> => {
    const edited = Object.entries(settingsOf(form)).filter(
      ([key, value]) =>
        String(value) !== String(before?.[key as keyof UserSettings] ?? (key === 'encrypt' ? false : ''))
    )
    return client.value.access.changeUser(user.name, Object.fromEntries(edited))
  }
  return (
    <>
      <button type="button" aria-label={`${t.edit} ${user.name}`} onClick={() => setBefore(user)}>
        {t.edit}
      </button>
      {before && (
        <Dialog
          title={t.users.editTitle(user.name)}
          action={t.pin.save}
          done={t.users.saved}
          onSubmit={save}
          onClose={() => setBefore(undefined)}
        >
          <UserFields user={before} />
        </Dialog>
      )}
    </>
  )
}

function UserFields({ user }: { user?: UserInfo }): JSX.Element {
  const t = texts.value
  const policies = usePolicyNames()
  const [role, setRole] = useState<string>(user?.role ?? 'user')
  const isPromotion = role !== user?.role && user?.role !== 'admin' && (role === 'operator' || role === 'admin')
  return (
    <>
      <Select
        label={t.users.role}
        name="role"
        value={role}
        choices={ROLES.map((each) => [each, `${each}: ${t.users.roles[each]}`])}
        onChange={setRole}
      />
      {isPromotion && (
        <p role="status">
          <State tone="warn">{t.users.promotion[role]}</State>
        </p>
      )}
      <div class="pair">
        <Field
          label={t.users.maxBytes}
          name="maxBytes"
          format="size"
          value={user && formatByteSize(user.maxBytes)}
          placeholder="10GB"
          isRequired={user !== undefined}
        />
        <Field
          label={t.users.maxPins}
          name="maxPins"
          type="number"
          value={user && String(user.maxPins)}
          placeholder="100000"
          min={0}
          isRequired={user !== undefined}
        />
      </div>
      <p class="hint">{role === 'user' ? t.users.quotaHint : t.users.quotaIgnored}</p>
      <Select
        label={t.pins.policy}
        name="policy"
        value={user?.policy ?? ''}
        choices={choicesOf(policies, t.addOptions.byDefault)}
      />
      <Field label={t.users.allowedPolicies} name="allowedPolicies" value={user?.allowedPolicies?.join(', ')} />
      <Checkbox label={t.users.encrypt} name="encrypt" isChecked={user?.encrypt === true} />
    </>
  )
}

function settingsOf(form: FormData): UserSettings {
  const read = (name: string): string => formText(form, name).trim()
  return {
    role: ROLES.find((role) => role === read('role')),
    ...(read('maxBytes') !== '' && { maxBytes: parseByteSize(read('maxBytes')) }),
    ...(read('maxPins') !== '' && { maxPins: Number(read('maxPins')) }),
    policy: read('policy'),
    allowedPolicies: wordsOf(read('allowedPolicies')),
    encrypt: form.has('encrypt')
  }
}
