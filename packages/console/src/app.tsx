import { computed } from '@preact/signals'
import type { ComponentType, JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import type { Permission } from '@ipfs-cluster/api'
import { plainText } from './logic/plain-text.ts'
import { Contact } from './components/contact.tsx'
import { Data } from './components/data.tsx'
import { Login, LoginAgain } from './components/login.tsx'
import { Notices } from './components/notices.tsx'
import { Shortcuts } from './components/shortcuts.tsx'
import { AddScreen } from './screens/add.tsx'
import { LogsScreen } from './screens/logs.tsx'
import { RebalancingScreen } from './screens/rebalancing.tsx'
import { OverviewScreen } from './screens/overview.tsx'
import { PeersScreen } from './screens/peers.tsx'
import { PinScreen } from './screens/pin.tsx'
import { PinsScreen } from './screens/pins.tsx'
import { ProblemsScreen } from './screens/problems.tsx'
import { SettingsScreen } from './screens/settings.tsx'
import { caller, callerName, can, client, isLoggedIn, isRefusal, loadCaller, logOut, needsLogin } from './state/api.ts'
import { notify } from './state/notices.ts'
import { linkTo, route } from './state/route.ts'
import { useLoaded } from './state/use-loaded.ts'
import { texts } from './texts/index.ts'

/** Screens in the navigation, with the permission that each one requires. */
const SCREENS = {
  overview: [OverviewScreen, 'cluster:read'],
  pins: [PinsScreen, 'pins:read'],
  add: [AddScreen, 'pins:write'],
  problems: [ProblemsScreen, 'cluster:read'],
  peers: [PeersScreen, 'cluster:read'],
  rebalancing: [RebalancingScreen, 'cluster:read'],
  logs: [LogsScreen, 'logs:read'],
  settings: [SettingsScreen, 'identity']
} satisfies Record<string, [ComponentType, Permission]>
type ScreenName = keyof typeof SCREENS

const permitted = computed(() => (Object.keys(SCREENS) as ScreenName[]).filter((name) => can(SCREENS[name][1])))

/** The screen of the current route. If that is unknown or not permitted, the first permitted screen. */
const current = computed(() => {
  const wanted = route.value.screen === 'pin' ? 'pins' : route.value.screen
  return permitted.value.find((name) => name === wanted) ?? permitted.value[0]
})

export function App(): JSX.Element {
  const t = texts.value
  const main = useRef<HTMLElement>(null)
  const hasSession = isLoggedIn.value && callerName.value !== undefined
  return (
    <>
      <button type="button" class="skip" onClick={() => main.current?.focus()}>
        {t.skip}
      </button>
      <Navigation />
      <main ref={main} tabIndex={-1}>
        <Contact />
        {needsLogin.value && !hasSession ? <Login /> : <Screen />}
      </main>
      {needsLogin.value && hasSession && <LoginAgain />}
      <Notices />
      <Shortcuts screens={permitted.value} />
    </>
  )
}

function Navigation(): JSX.Element {
  const t = texts.value
  const canRead = can('cluster:read')
  const { value: peer } = useLoaded(
    async (signal) => (canRead ? client.value.id({ signal }) : undefined),
    [client.value, canRead],
    { isRenewed: false }
  )
  const peername = plainText(peer?.peername ?? '', 40)
  const title = `${current.value ? t.screens[current.value] : t.login.title} · ${peername || 'IPFS Cluster'}`
  useEffect(() => {
    document.title = title
  }, [title])
  return (
    <nav class="screens" aria-label="IPFS Cluster">
      <strong>IPFS Cluster</strong>
      <span class="muted">{peername}</span>
      {permitted.value.map((name) => (
        <a
          key={name}
          href={linkTo(name === 'overview' ? '' : name)}
          aria-current={current.value === name ? 'page' : undefined}
        >
          {t.screens[name]}
        </a>
      ))}
      {isLoggedIn.value && caller.value && (
        <>
          <span class="muted account">
            {plainText(caller.value.name, 64)} ({caller.value.role})
          </span>
          <button type="button" onClick={() => void logOut().catch(reportLogoutFailure)}>
            {t.logOut}
          </button>
        </>
      )}
    </nav>
  )
}

function Screen(): JSX.Element {
  const { error } = useLoaded(loadCaller, [client.value])
  const name = current.value
  if (name === undefined) return <Data of={{ error }}>{() => null}</Data>
  const Component = name === 'pins' && route.value.screen === 'pin' ? PinScreen : SCREENS[name][0]
  return <Component key={callerName.value} />
}

function reportLogoutFailure(error: unknown): void {
  if (!isRefusal(error)) notify(texts.value.login.notRevoked, true)
}
