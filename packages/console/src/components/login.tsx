import type { JSX } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { ApiError } from '@ipfs-cluster/client'
import { formText } from '../logic/form-text.ts'
import { messageOf } from '../texts/message.ts'
import { logIn, logOut } from '../state/api.ts'
import { texts } from '../texts/index.ts'
import { Untrusted } from './untrusted.tsx'

/** Asks for user and password, in place of a screen. */
export function Login(): JSX.Element {
  const t = texts.value.login
  return (
    <>
      <h1>{t.title}</h1>
      <LoginForm />
      <p class="hint">{t.hint}</p>
    </>
  )
}

/** Asks again when a login has expired, over the screen and its dialogs: what was typed there is kept. */
export function LoginAgain(): JSX.Element {
  const t = texts.value.login
  const dialog = useRef<HTMLDialogElement>(null)
  useLayoutEffect(() => dialog.current?.showModal(), [])
  return (
    <dialog ref={dialog} aria-labelledby="login" onClose={logOut}>
      <h2 id="login">{t.expired}</h2>
      <p>{t.kept}</p>
      <LoginForm />
    </dialog>
  )
}

function LoginForm(): JSX.Element {
  const t = texts.value.login
  const [failure, setFailure] = useState('')
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    if (!(event.target instanceof HTMLFormElement)) return
    const form = new FormData(event.target)
    try {
      await logIn(formText(form, 'username'), formText(form, 'password'))
    } catch (error) {
      setFailure(error instanceof ApiError && error.status === 401 ? t.refused : messageOf(error))
    }
  }
  return (
    <form class="login" onSubmit={(event) => void submit(event)}>
      <label>
        {t.user}
        <input name="username" autocomplete="username" required autofocus />
      </label>
      <label>
        {t.password}
        <input name="password" type="password" autocomplete="current-password" required />
      </label>
      <p role="alert" class="failure">
        <Untrusted text={failure} />
      </p>
      <button type="submit" class="main">
        {t.action}
      </button>
    </form>
  )
}
