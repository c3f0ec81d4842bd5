import type { ComponentType, JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { plainText } from './logic/plain-text.ts'
import { Contact } from './components/contact.tsx'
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
import { client, isLoggedIn, logOut, needsLogin } from './state/api.ts'
import { linkTo, route } from './state/route.ts'
import { useLoaded } from './state/use-loaded.ts'
import { texts } from './texts/index.ts'

/** Screens in the navigation, besides the overview. */
const SCREENS = {
  pins: PinsScreen,
  add: AddScreen,
  problems: ProblemsScreen,
  peers: PeersScreen,
  rebalancing: RebalancingScreen,
  logs: LogsScreen,
  settings: SettingsScreen
}
type ScreenName = keyof typeof SCREENS

const SCREEN_NAMES = Object.keys(SCREENS) as readonly ScreenName[]

const COMPONENTS: ReadonlyMap<string, ComponentType> = new Map([...Object.entries(SCREENS), ['pin', PinScreen]])

export function App(): JSX.Element {
  const t = texts.value
  const main = useRef<HTMLElement>(null)
  return (
    <>
      <button type="button" class="skip" onClick={() => main.current?.focus()}>
        {t.skip}
      </button>
      <Navigation />
      <main ref={main} tabIndex={-1}>
        <Contact />
        {needsLogin.value && !isLoggedIn.value ? <Login /> : <Screen />}
      </main>
      {needsLogin.value && isLoggedIn.value && <LoginAgain />}
      <Notices />
      <Shortcuts screens={SCREEN_NAMES} />
    </>
  )
}

function Navigation(): JSX.Element {
  const t = texts.value
  const { screen } = route.value
  const current = screen === 'pin' ? 'pins' : screen
  const { value: peer } = useLoaded((signal) => client.value.id({ signal }), [client.value], { isRenewed: false })
  const peername = plainText(peer?.peername ?? '', 40)
  const title = `${t.screens[SCREEN_NAMES.find((name) => name === current) ?? 'overview']} · ${peername || 'IPFS Cluster'}`
  useEffect(() => {
    document.title = title
  }, [title])
  return (
    <nav class="screens" aria-label="IPFS Cluster">
      <strong>IPFS Cluster</strong>
      <span class="muted">{peername}</span>
      <a href={linkTo('')} aria-current={current === '' ? 'page' : undefined}>
        {t.screens.overview}
      </a>
      {SCREEN_NAMES.map((name) => (
        <a key={name} href={linkTo(name)} aria-current={current === name ? 'page' : undefined}>
          {t.screens[name]}
        </a>
      ))}
      {isLoggedIn.value && (
        <button type="button" onClick={logOut}>
          {t.logOut}
        </button>
      )}
    </nav>
  )
}

/** The screen of the current route; the overview for an unknown one. */
function Screen(): JSX.Element {
  const Component = COMPONENTS.get(route.value.screen) ?? OverviewScreen
  return <Component />
}
