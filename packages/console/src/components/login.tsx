import { TOKEN_PREFIX } from '@ipfs-cluster/api'
import { hasCode } from '@ipfs-cluster/client'
import type { JSX } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { formText } from '../logic/form-text.ts'
import { messageOf } from '../logic/message.ts'
import { client, logIn, logOut } from '../state/api.ts'
import { loginFailure, startOidcLogin } from '../state/login/oidc.ts'
import { useBusy } from '../state/use-busy.ts'
import { useLoaded } from '../state/use-loaded.ts'
import { Untrusted } from './untrusted.tsx'

/** Asks for credentials, in place of a screen. */
export function Login(): JSX.Element {
  return (
    <>
      <h1>Log in</h1>
      <CommandHint />
      <LoginForm />
      <p class="hint">
        A token needs no username. Passwords are set in restapi.basic_auth_credentials in service.json.
      </p>
    </>
  )
}

/** Asks for credentials after a session has expired. The dialog covers the screen, so that unsaved input is kept. */
export function LoginAgain(): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null)
  useLayoutEffect(() => dialog.current?.showModal(), [])
  return (
    <dialog ref={dialog} aria-labelledby="login" onClose={() => void logOut()}>
      <h2 id="login">Your session has expired</h2>
      <p>Log in to continue. If you use a password or token, your uploads and unsaved changes are kept.</p>
      <CommandHint />
      <LoginForm />
    </dialog>
  )
}

function CommandHint(): JSX.Element {
  return (
    <p>
      On the machine of the peer, run <code>ipfs-cluster-ctl console</code> to log in without a password.
    </p>
  )
}

function LoginForm(): JSX.Element {
  const { value: providers = [] } = useLoaded((signal) => client.value.access.oidcProviders({ signal }), [])
  const [isBusy, run] = useBusy()
  const attempt = (login: () => Promise<void>, hasPassword = false): void =>
    run(() => {
      loginFailure.value = ''
      return login().catch((error: unknown) => {
        const isWrongPassword = hasPassword && hasCode(error, 'ERR_UNAUTHORIZED')
        loginFailure.value = isWrongPassword ? 'Incorrect username or password.' : messageOf(error)
      })
    })
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    if (!(event.target instanceof HTMLFormElement)) return
    const form = new FormData(event.target)
    const secret = formText(form, 'password')
    // The peer explains why it refuses a token.
    attempt(() => logIn(formText(form, 'username'), secret), !secret.trim().startsWith(TOKEN_PREFIX))
  }
  return (
    <form class="login" onSubmit={submit}>
      {providers.map(({ issuer }) => (
        <p key={issuer}>
          <button type="button" onClick={() => attempt(() => startOidcLogin(issuer))}>
            Continue with {issuer.replace(/^\w+:\/\//, '')}
          </button>
        </p>
      ))}
      <label>
        Username
        <input name="username" autocomplete="username" autofocus />
      </label>
      <label>
        Password or token
        <input name="password" type="password" autocomplete="current-password" required />
      </label>
      <p role="alert" class="failure">
        <Untrusted text={loginFailure.value} max={500} />
      </p>
      <button type="submit" class="main" aria-busy={isBusy}>
        Log in
      </button>
    </form>
  )
}
