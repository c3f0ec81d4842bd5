import { parseDuration, SCOPES } from '@ipfs-cluster/api'
import type { TokenInfo } from '@ipfs-cluster/api'
import { KeyRound } from 'lucide-preact'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Data } from '../../components/data.tsx'
import { DialogButton, SecretDialog } from '../../components/dialog.tsx'
import { Field, Select } from '../../components/fields.tsx'
import { Heading } from '../../components/layout.tsx'
import { ListCard } from '../../components/list-card.tsx'
import { State } from '../../components/state.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { Usage } from '../../components/usage.tsx'
import { formText, wordsOf } from '../../logic/form-text.ts'
import { take } from '../../logic/take.ts'
import { ageInCluster } from '../../state/ages.ts'
import { caller, can, client, clientFor, isLoggedIn, isRefusal } from '../../state/api.ts'
import { clockOffset } from '../../state/clock.ts'
import { linkTo } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { formatTime } from '../../texts/format.ts'
import { texts } from '../../texts/index.ts'

/** The tokens of the caller, or those of all users for an administrator. */
export function TokensScreen(): JSX.Element {
  const t = texts.value
  const loaded = useLoaded(
    async (signal) => activeFirst(await take(client.value.access.tokens({ signal }))),
    [client.value]
  )
  const self = caller.value?.user?.name
  return (
    <>
      <Heading title={t.screens.tokens} lead={t.tokens.lead}>
        {self !== undefined && can('account:write') && (
          <>
            <PublicKeysButton user={self} />
            <NewToken user={self} isMain />
          </>
        )}
        {can('admin:write') && (
          <a class="button" href={linkTo('users')}>
            {t.tokens.forUser}
          </a>
        )}
      </Heading>
      <Usage />
      <ListCard
        of={loaded}
        icon={KeyRound}
        empty={t.tokens.none}
        command="token ls"
        keyOf={({ id }) => id}
        columns={[
          [t.pins.name, ({ name }) => <Untrusted text={name || t.pins.unnamed} max={60} />, 'name'],
          can('admin:read') && [t.tokens.user, ({ user }) => user],
          [t.tokens.scope, ({ scope }) => <span class="badge">{scope}</span>],
          [t.peers.state, (token) => <TokenState token={token} />],
          [t.pin.created, ({ created }) => ageInCluster(created.toMilliseconds())],
          [t.pin.expires, ({ expires }) => (expires.isZero ? t.pin.never : formatTime(expires.toMilliseconds()))],
          ['ID', ({ id }) => id, 'cid']
        ]}
        actions={can('account:write') && ((token) => isActive(token) && <Revoke token={token} />)}
      />
    </>
  )
}

function activeFirst(tokens: readonly TokenInfo[]): TokenInfo[] {
  return tokens.toSorted((a, b) => Number(isActive(b)) - Number(isActive(a)))
}

function isActive({ revoked, expires }: TokenInfo): boolean {
  return !revoked && (expires.isZero || expires.toMilliseconds() > Date.now() + clockOffset.value)
}

function TokenState({ token }: { token: TokenInfo }): JSX.Element {
  const t = texts.value.tokens
  if (!isActive(token)) return <State tone="unknown">{token.revoked ? t.revokedState : t.expired}</State>
  return <State tone="good">{token.id === caller.value?.token?.id ? t.current : t.active}</State>
}

function Revoke({ token: { id, name } }: { token: TokenInfo }): JSX.Element {
  const t = texts.value.tokens
  const own = caller.value?.token
  return (
    <DialogButton
      label={t.revoke}
      subject={name || id}
      title={t.revokeTitle(name || id)}
      isDangerous
      done={t.revoked}
      onSubmit={() => client.value.access.revokeToken(id)}
    >
      <p>{t.revokeMeaning}</p>
      {(id === own?.id || id === own?.parent) && (
        <p>
          <State tone="warn">{t.endsSession}</State>
        </p>
      )}
    </DialogButton>
  )
}

/** Creates a token, and shows its secret once. */
export function NewToken({ user, isMain = false }: { user: string; isMain?: boolean }): JSX.Element {
  const t = texts.value
  const [secret, setSecret] = useState<string>()
  const create = async (form: FormData): Promise<void> => {
    const lifetime = formText(form, 'lifetime').trim()
    const password = formText(form, 'password')
    const username = caller.value?.token === undefined ? (caller.value?.name ?? '') : ''
    // A token cannot outlive the credentials that create it, and a session lasts only hours.
    const { access } = password === '' ? client.value : clientFor(username, password)
    const { token } = await access
      .createToken({
        user,
        name: formText(form, 'name'),
        scope: SCOPES.find((scope) => scope === formText(form, 'scope')),
        ...(lifetime !== '' && { expiresIn: Math.ceil(parseDuration(lifetime) / 1000) })
      })
      .catch((error: unknown) => {
        // A wrong password must not end the session.
        throw password !== '' && isRefusal(error) ? new Error(t.login.refused) : error
      })
    setSecret(token)
  }
  if (secret !== undefined)
    return <SecretDialog title={t.tokens.titleOf(user)} secret={secret} onClose={() => setSecret(undefined)} />
  return (
    <DialogButton
      label={t.tokens.add}
      subject={user}
      title={t.tokens.titleOf(user)}
      action={t.create}
      isMain={isMain}
      done={t.tokens.added}
      onSubmit={create}
    >
      <Field label={t.pins.name} name="name" placeholder="deploy" />
      <Select
        label={t.tokens.scope}
        name="scope"
        value="full"
        choices={SCOPES.map((scope) => [scope, `${scope}: ${t.tokens.scopes[scope]}`])}
      />
      <Field
        label={t.tokens.lifetime}
        name="lifetime"
        format="duration"
        placeholder="90d"
        hint={t.tokens.lifetimeHint}
      />
      {isLoggedIn.value && (
        <Field label={t.tokens.confirm} name="password" type="password" hint={t.tokens.confirmHint} />
      )}
    </DialogButton>
  )
}

/** Edits the age recipients of a user, to which others encrypt content. */
export function PublicKeysButton({ user }: { user: string }): JSX.Element {
  const t = texts.value
  const save = async (form: FormData): Promise<void> => {
    // Until the keys are loaded, an empty form would delete them.
    if (!form.has('keys')) throw new Error(t.loading)
    await client.value.access.setPublicKeys(user, wordsOf(formText(form, 'keys')))
  }
  return (
    <DialogButton
      label={t.keysOf.label}
      subject={user}
      title={t.keysOf.title(user)}
      action={t.pin.save}
      done={t.keysOf.saved}
      onSubmit={save}
    >
      <KeysField user={user} />
    </DialogButton>
  )
}

function KeysField({ user }: { user: string }): JSX.Element {
  const t = texts.value.keysOf
  const loaded = useLoaded((signal) => client.value.access.publicKeys(user, { signal }), [client.value, user], {
    isRenewed: false
  })
  return (
    <Data of={loaded}>
      {(keys) => (
        <Field label={t.label} name="keys" type="lines" value={keys.join('\n')} placeholder="age1…" hint={t.hint} />
      )}
    </Data>
  )
}
