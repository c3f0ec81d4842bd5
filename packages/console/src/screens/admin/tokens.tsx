import { parseDuration, SCOPES } from '@ipfs-cluster/api'
import type { TokenInfo } from '@ipfs-cluster/api'
import { KeyRound } from 'lucide-preact'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Data } from '../../components/data.tsx'
import { DialogButton, SecretDialog } from '../../components/dialog.tsx'
import { Field, Select } from '../../components/fields.tsx'
import { Identifier } from '../../components/identifier.tsx'
import { Heading } from '../../components/layout.tsx'
import { removal } from '../../components/lists/bulk-bar.tsx'
import { ListCard } from '../../components/lists/list-card.tsx'
import { State } from '../../components/state.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { Usage } from '../../components/usage.tsx'
import { formText, wordsOf } from '../../logic/form-text.ts'
import { counted, formatTime } from '../../logic/format.ts'
import { newestFirst } from '../../logic/newest-first.ts'
import { take } from '../../logic/take.ts'
import { ageInCluster } from '../../state/ages.ts'
import { caller, can, client, clientFor, isLoggedIn, isRefusal } from '../../state/api.ts'
import { clockOffset } from '../../state/clock.ts'
import { useLoaded } from '../../state/use-loaded.ts'

const SCOPE_MEANINGS = {
  full: 'everything that the role permits',
  'read-only': 'no changes',
  'add-only': 'uploads only',
  deploy: 'uploads and aliases'
}

const REVOKE = removal<TokenInfo>(
  'Revoke',
  'The tokens and their sessions stop working on all peers, even your own session. This cannot be undone.',
  ({ id }) => client.value.access.revokeToken(id),
  (count) => `${counted(count, 'token')} revoked.`
)

/** Lists the caller's tokens, or the tokens of all users for an administrator. */
export function Tokens(): JSX.Element {
  const loaded = useLoaded(
    async (signal) => activeFirst(await take(client.value.access.tokens({ signal }))),
    [client.value]
  )
  const self = caller.value?.user?.name
  return (
    <>
      <Heading isSection={can('admin:read')} title="Tokens" lead="Tokens give programs and people access to the APIs.">
        {self !== undefined && can('account:write') && (
          <>
            <PublicKeysButton user={self} />
            <NewToken user={self} isMain />
          </>
        )}
      </Heading>
      <Usage />
      <ListCard
        of={loaded}
        icon={KeyRound}
        empty="There are no tokens. Each token belongs to a user."
        name="tokens"
        textOf={({ name, user, id, scope }) => [name, user, id, scope].join(' ')}
        bulk={
          can('account:write') && {
            noun: ['token'],
            labelOf: ({ name, user, id }) => `${name || id} of ${user}`,
            actions: [REVOKE]
          }
        }
        keyOf={({ id }) => id}
        columns={[
          ['Name', ({ name }) => <Untrusted text={name || 'unnamed'} max={60} />, 'name'],
          can('admin:read') && ['User', ({ user }) => user],
          ['Scope', ({ scope }) => <span class="badge">{scope}</span>],
          ['State', (token) => <TokenState token={token} />],
          ['Created', ({ created }) => ageInCluster(created.toMilliseconds())],
          ['Expires', ({ expires }) => (expires.isZero ? 'never' : formatTime(expires.toMilliseconds()))],
          ['ID', ({ id }) => <Identifier text={id} />]
        ]}
        actions={can('account:write') && ((token) => isActive(token) && <Revoke token={token} />)}
      />
    </>
  )
}

function activeFirst(tokens: readonly TokenInfo[]): TokenInfo[] {
  return newestFirst(tokens, ({ created }) => created).sort((a, b) => Number(isActive(b)) - Number(isActive(a)))
}

function isActive({ revoked, expires }: TokenInfo): boolean {
  return !revoked && (expires.isZero || expires.toMilliseconds() > Date.now() + clockOffset.value)
}

function TokenState({ token }: { token: TokenInfo }): JSX.Element {
  if (!isActive(token)) return <State tone="unknown">{token.revoked ? 'revoked' : 'expired'}</State>
  return <State tone="good">{token.id === caller.value?.token?.id ? 'this session' : 'active'}</State>
}

function Revoke({ token: { id, name } }: { token: TokenInfo }): JSX.Element {
  const own = caller.value?.token
  return (
    <DialogButton
      label="Revoke"
      subject={name || id}
      title={`Revoke ${name || id}?`}
      isDangerous
      done="Token revoked."
      onSubmit={() => client.value.access.revokeToken(id)}
    >
      <p>The token and its sessions stop working on all peers. This cannot be undone.</p>
      {(id === own?.id || id === own?.parent) && (
        <p>
          <State tone="warn">This also ends your current session.</State>
        </p>
      )}
    </DialogButton>
  )
}

/** Creates a token, and shows its secret once. */
export function NewToken({ user, isMain = false }: { user: string; isMain?: boolean }): JSX.Element {
  const [secret, setSecret] = useState<string>()
  const create = async (form: FormData): Promise<void> => {
    const lifetime = formText(form, 'lifetime').trim()
    const password = formText(form, 'password')
    const username = caller.value?.token === undefined ? (caller.value?.name ?? '') : ''
    // A token cannot outlive the credentials that create it, and a session lasts only hours, so a password is used
    // instead if there is one.
    const { access } = password === '' ? client.value : clientFor(username, password)
    const { token } = await access
      .createToken({
        user,
        name: formText(form, 'name'),
        scope: SCOPES.find((scope) => scope === formText(form, 'scope')),
        ...(lifetime !== '' && { expiresIn: Math.ceil(parseDuration(lifetime) / 1000) })
      })
      .catch((error: unknown) => {
        // A wrong password must not end the session, so the refusal is replaced with a plain error.
        throw password !== '' && isRefusal(error) ? new Error('Incorrect username or password.') : error
      })
    setSecret(token)
  }
  if (secret !== undefined)
    return <SecretDialog title={`New token for ${user}`} secret={secret} onClose={() => setSecret(undefined)} />
  return (
    <DialogButton
      label="New token"
      subject={user}
      title={`New token for ${user}`}
      action="Create"
      isMain={isMain}
      done="Token created."
      onSubmit={create}
    >
      <Field label="Name" name="name" placeholder="deploy" />
      <Select
        label="Scope"
        name="scope"
        value="full"
        choices={SCOPES.map((scope) => [scope, `${scope}: ${SCOPE_MEANINGS[scope]}`])}
      />
      <Field
        label="Lifetime"
        name="lifetime"
        format="duration"
        placeholder="90d"
        hint="For example 12h or 90d. Leave it empty for the longest possible lifetime."
      />
      {isLoggedIn.value && caller.value?.name !== '' && (
        <Field
          label="Your password or token"
          name="password"
          type="password"
          hint="Without it, the new token expires with your session, within 12 hours."
        />
      )}
    </DialogButton>
  )
}

/** Edits the age recipients of a user, to which others encrypt content. */
export function PublicKeysButton({ user }: { user: string }): JSX.Element {
  const save = async (form: FormData): Promise<void> => {
    // If the keys could not be loaded, the empty form would delete them.
    if (!form.has('keys')) throw new Error('The current keys are not loaded yet. Try again when they appear.')
    await client.value.access.setPublicKeys(user, wordsOf(formText(form, 'keys')))
  }
  return (
    <DialogButton
      label="Public keys"
      subject={user}
      title={`Public keys of ${user}`}
      action="Save"
      done="Public keys saved."
      onSubmit={save}
    >
      <KeysField user={user} />
    </DialogButton>
  )
}

function KeysField({ user }: { user: string }): JSX.Element {
  const loaded = useLoaded((signal) => client.value.access.publicKeys(user, { signal }), [client.value, user], {
    pause: Infinity
  })
  return (
    <Data of={loaded}>
      {(keys) => (
        <Field
          label="Public keys"
          name="keys"
          type="lines"
          value={keys.join('\n')}
          placeholder="age1…"
          hint="Enter one age recipient per line. Others encrypt content for this user to these keys."
        />
      )}
    </Data>
  )
}
