import { formatByteSize, parseByteSize, ROLES } from '@ipfs-cluster/api'
import type { UserInfo, UserSettings } from '@ipfs-cluster/api'
import { UsersIcon } from 'lucide-preact'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Data } from '../../components/data.tsx'
import { Dialog, DialogButton } from '../../components/dialog.tsx'
import { Checkbox, choicesOf, Field, Select } from '../../components/fields.tsx'
import { Heading } from '../../components/layout.tsx'
import { Names } from '../../components/lists/bulk-bar.tsx'
import { ListCard } from '../../components/lists/list-card.tsx'
import { State } from '../../components/state.tsx'
import { chargedUsage, Quota } from '../../components/usage.tsx'
import { formText, wordsOf } from '../../logic/form-text.ts'
import { counted, formatBytes, formatCount } from '../../logic/format.ts'
import { newestFirst } from '../../logic/newest-first.ts'
import { take } from '../../logic/take.ts'
import { can, client } from '../../state/api.ts'
import { usePolicyNames } from '../../state/names.ts'
import { linkTo } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { NewToken, PublicKeysButton, Tokens } from './tokens.tsx'

const ROLE_MEANINGS = {
  user: 'manages their own pins',
  viewer: 'reads the state of the cluster',
  operator: 'manages all pins and peers',
  admin: 'also manages users'
}

const PROMOTION_WARNINGS = {
  operator: 'An operator can remove every pin and every peer.',
  admin: 'An administrator can remove every pin, peer and user, including you.'
}

/** Users and their tokens. Only administrators see other users. */
export function UsersScreen(): JSX.Element {
  return (
    <>
      {can('admin:read') && <Users />}
      <Tokens />
    </>
  )
}

function Users(): JSX.Element {
  const loaded = useLoaded(
    async (signal) => newestFirst(await take(client.value.access.users({ signal })), ({ created }) => created),
    [client.value]
  )
  const create = (form: FormData): Promise<unknown> =>
    client.value.access.addUser(formText(form, 'name').trim(), settingsOf(form))
  const quota = (user: UserInfo, used: number, max: number, format: (value: number) => string): JSX.Element | string =>
    user.role === 'user' ? <Quota used={used} max={max} format={format} /> : '–'
  return (
    <>
      <Heading title="Users" lead="Users log in with tokens. Quotas apply to the role “user”.">
        {can('admin:write') && (
          <DialogButton
            label="Add user"
            title="Add user"
            action="Create"
            isMain
            done="User added. Create a token so that the user can log in."
            onSubmit={create}
          >
            <Field label="Name" name="name" isRequired />
            <UserFields />
          </DialogButton>
        )}
      </Heading>
      <ListCard
        of={loaded}
        icon={UsersIcon}
        empty="There are no users. Add one for each person or program that needs its own pins, quota or role."
        name="users"
        textOf={({ name, role, policy }) => [name, role, policy].join(' ')}
        keyOf={({ name }) => name}
        columns={[
          [
            'Name',
            ({ name, role }) => (role === 'user' ? <a href={linkTo('pins', '', { owner: name })}>{name}</a> : name),
            'name'
          ],
          ['Role', ({ role }) => <span class="badge">{role}</span>],
          ['Storage', (user) => quota(user, chargedUsage(user).bytes, user.maxBytes, formatBytes)],
          ['Pins', (user) => quota(user, chargedUsage(user).pins, user.maxPins, formatCount)],
          ['Policy', ({ policy }) => policy || '–']
        ]}
        actions={can('admin:write') && ((user) => <UserActions user={user} />)}
      />
    </>
  )
}

function UserActions({ user }: { user: UserInfo }): JSX.Element {
  const { name } = user
  return (
    <>
      <NewToken user={name} />
      <EditUser user={user} />
      <PublicKeysButton user={name} />
      <DialogButton
        label="Remove"
        subject={name}
        title={`Remove ${name}?`}
        isDangerous
        done="User removed."
        onSubmit={(form) =>
          client.value.access.removeUser(name, { unpin: form.has('unpin'), revoke: form.has('revoke') })
        }
      >
        <p>All tokens of the user stop working, and the name stays reserved.</p>
        {user.role === 'admin' && (
          <p>Peers that the user has invited stay trusted. The page of each peer shows who invited it.</p>
        )}
        <Checkbox label={`Also unpin the content of the user (${counted(user.usage.pins, 'pin')})`} name="unpin" />
        <UserAliases user={name} />
        <Checkbox
          label="Also revoke the tokens, public keys and webhooks that the user has created for others"
          name="revoke"
        />
      </DialogButton>
    </>
  )
}

function UserAliases({ user }: { user: string }): JSX.Element {
  const loaded = useLoaded((signal) => client.value.aliases.list({ signal }), [client.value])
  return (
    <Data of={loaded}>
      {(aliases) => {
        const names = aliases.map(({ name }) => name).filter((name) => name.startsWith(`${user}:`))
        return (
          names.length > 0 && (
            <div class="outcome">
              Unpinning takes these aliases offline:
              <Names label="Aliases" names={names} />
            </div>
          )
        )
      }}
    </Data>
  )
}

/** Sends only the edited settings, so that concurrent changes to the others are kept. */
function EditUser({ user }: { user: UserInfo }): JSX.Element {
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
      <button type="button" aria-label={`Edit ${user.name}`} onClick={() => setBefore(user)}>
        Edit
      </button>
      {before && (
        <Dialog
          title={`Edit ${user.name}`}
          action="Save"
          done="User updated."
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
  const policies = usePolicyNames()
  const [role, setRole] = useState<string>(user?.role ?? 'user')
  const isPromotion = role !== user?.role && user?.role !== 'admin' && (role === 'operator' || role === 'admin')
  return (
    <>
      <Select
        label="Role"
        name="role"
        value={role}
        choices={ROLES.map((each) => [each, `${each}: ${ROLE_MEANINGS[each]}`])}
        onChange={setRole}
      />
      {isPromotion && (
        <p role="status">
          <State tone="warn">{PROMOTION_WARNINGS[role]}</State>
        </p>
      )}
      <div class="pair">
        <Field
          label="Storage quota"
          name="maxBytes"
          format="size"
          value={user && formatByteSize(user.maxBytes)}
          placeholder="10GB"
          isRequired={user !== undefined}
        />
        <Field
          label="Pin quota"
          name="maxPins"
          type="number"
          value={user && String(user.maxPins)}
          placeholder="100000"
          min={0}
          isRequired={user !== undefined}
        />
      </div>
      <p class="hint">
        {role === 'user'
          ? 'Give the storage with a unit, such as 10GB. Enter 0 for no limit.'
          : 'Quotas and policies have no effect for this role. They apply only to the role “user”.'}
      </p>
      <Select
        label="Policy"
        name="policy"
        value={user?.policy ?? ''}
        choices={choicesOf(policies, 'Default of the cluster')}
      />
      <Field
        label="Other allowed policies, separated by commas"
        name="allowedPolicies"
        value={user?.allowedPolicies?.join(', ')}
      />
      <Checkbox
        label="Refuse plaintext. The user then uploads with “ipfs-cluster-ctl add”, because the console does not encrypt"
        name="encrypt"
        isChecked={user?.encrypt === true}
      />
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
