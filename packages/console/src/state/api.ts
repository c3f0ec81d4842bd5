import { TOKEN_PREFIX } from '@ipfs-cluster/api'
import type { Permission, WhoAmI } from '@ipfs-cluster/api'
import { hasCode } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { browserClient } from '@ipfs-cluster/client/browser'
import { batch, computed, signal } from '@preact/signals'
import type { ReadonlySignal } from '@preact/signals'
import { compareClocks } from './clock.ts'
import { onNoResponse, onResponse, silentSince } from './contact.ts'

/** The request timeout in milliseconds. A search may scan millions of pins. */
const TIMEOUT = 60_000

/** The timeout of the request for the caller, which needs no other peer, and so detects a peer that hangs. */
const CALLER_TIMEOUT = 10_000

/** Milliseconds between two attempts to reach a peer that is down. */
const RETRY_DELAY = 1_000

const BAD_GATEWAY = 502

const STORED_TOKEN = 'ipfs-cluster.token'

/** URL of the API: this page is at `console/` below it, whatever path a reverse proxy puts in front. */
export const API: URL = new URL('..', document.baseURI)

const token = signal(sessionStorage.getItem(STORED_TOKEN) ?? '')

/** Token of the session; empty without a login. */
export const sessionToken: ReadonlySignal<string> = token

const isRefused = signal(false)

const identity = signal<WhoAmI | undefined>(undefined)

/** The caller; undefined until the peer has accepted a request, and after a logout. */
export const caller: ReadonlySignal<WhoAmI | undefined> = identity

/** Name of the caller. Unlike {@link caller}, it does not change with each refresh. */
export const callerName: ReadonlySignal<string | undefined> = computed(() => identity.value?.name)

/** The caller's permissions, joined into a string so that components render again only if the permissions change. */
const permissions = computed(() => identity.value?.permissions.join() ?? '')

/** True if the caller has a permission. The console hides everything that the peer would refuse. */
export function can(permission: Permission): boolean {
  return permissions.value.split(',').includes(permission)
}

/** True if the peer requires a login. */
export const needsLogin: ReadonlySignal<boolean> = isRefused

/** True if the user has logged in, and can log out. */
export const isLoggedIn: ReadonlySignal<boolean> = computed(() => token.value !== '')

/** Client of the peer that serves this page. */
export const client: ReadonlySignal<ClusterClient> = computed(() => openClient(pageFetch, TIMEOUT))

/**
 * Opens another client with the credentials of the user.
 *
 * @param timeout - the timeout in milliseconds, or 0 for none
 */
export function openClient(fetch: typeof globalThis.fetch, timeout: number): ClusterClient {
  const auth = token.value === '' ? {} : { auth: { token: token.value } }
  return browserClient({ host: API, fetch, timeout, ...auth })
}

/** Loads the current role and usage of the caller. */
export async function loadCaller(signal: AbortSignal): Promise<void> {
  const used = client.value
  const loaded = await used.access.whoami({ signal: AbortSignal.any([signal, AbortSignal.timeout(CALLER_TIMEOUT)]) })
  if (used === client.value) identity.value = loaded
}

/** Exchanges a password or the token of a user for a session token, so that the browser stores neither. */
export async function logIn(username: string, password: string): Promise<void> {
  await startSession(await clientFor(username, password).access.startSession())
}

/**
 * A client with the credentials themselves instead of a session.
 *
 * @param username - empty if the password is a token
 */
export function clientFor(username: string, password: string): ClusterClient {
  const isToken = username === '' && password.trim().startsWith(TOKEN_PREFIX)
  return browserClient({ ...PAGE_CLIENT, auth: isToken ? { token: password.trim() } : { username, password } })
}

/**
 * Stores a token until the tab is closed. The token is sent in a header, because another page could make the browser
 * send a cookie.
 */
export async function startSession(issued: string): Promise<void> {
  const loaded = await browserClient({ ...PAGE_CLIENT, auth: { token: issued } }).access.whoami()
  sessionStorage.setItem(STORED_TOKEN, issued)
  setSession(issued, loaded)
}

/** Ends the session in this tab, and then revokes its token. */
export async function logOut(): Promise<void> {
  const { access } = client.value
  const isValid = !isRefused.value
  sessionStorage.removeItem(STORED_TOKEN)
  setSession('', undefined)
  if (isValid) await access.endSession()
}

function setSession(issued: string, loaded: WhoAmI | undefined): void {
  batch(() => {
    token.value = issued
    identity.value = loaded
    isRefused.value = loaded === undefined
  })
}

/** True if a request failed because it lacked a valid login. */
export function isRefusal(error: unknown): boolean {
  return hasCode(error, 'ERR_UNAUTHORIZED', 'ERR_LOGIN_FAILED')
}

/**
 * Asks for a login if a request failed because it lacked one.
 *
 * @returns true if a login is required
 */
export function requireLoginFor(error: unknown): boolean {
  if (isRefusal(error)) isRefused.value = true
  return isRefusal(error)
}

/** Resolves when the peer accepts requests of the user: waits for a login, and for a peer that is down. */
export async function untilAccepted(signal: AbortSignal): Promise<void> {
  for (;;) {
    signal.throwIfAborted()
    try {
      if (!isRefused.value) return void (await client.value.version({ signal }))
    } catch (error) {
      if (!requireLoginFor(error) && silentSince.value === undefined) throw error
    }
    await new Promise((resolve) => setTimeout(resolve, RETRY_DELAY))
  }
}

/**
 * Marks each request as coming from a page with its own login, so that the browser opens no password prompt. Disables
 * caching, because cached responses could be read after the user has logged out.
 */
const pageFetch: typeof fetch = async (input, init) => {
  const headers = new Headers(init?.headers)
  headers.set('x-requested-with', 'console')
  // The peer logs these requests at the debug level if they succeed. An open tab would otherwise fill its log.
  if ((init?.method ?? 'GET') === 'GET') headers.set('x-cluster-poll', '1')
  try {
    const response = await fetch(input, { ...init, headers, cache: 'no-store' })
    // A reverse proxy responds in place of a peer that is down.
    if (response.status === BAD_GATEWAY) onNoResponse()
    else onResponse()
    compareClocks(response)
    return response
  } catch (error) {
    if (init?.signal?.aborted !== true || isTimeout(init.signal.reason)) onNoResponse()
    throw error
  }
}

const PAGE_CLIENT = { host: API, fetch: pageFetch, timeout: TIMEOUT }

function isTimeout(reason: unknown): boolean {
  return reason instanceof DOMException && reason.name === 'TimeoutError'
}
