import { computed } from '@preact/signals'
import {
  Boxes,
  Gauge,
  Link2,
  Menu,
  PinIcon,
  ScrollText,
  Server,
  SettingsIcon,
  ShieldCheck,
  Trash2,
  UploadIcon,
  UsersIcon
} from 'lucide-preact'
import type { LucideIcon } from 'lucide-preact'
import type { ComponentType, JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { Contact } from './components/contact.tsx'
import { Data } from './components/data.tsx'
import { Login, LoginAgain } from './components/login.tsx'
import { Notices } from './components/notices.tsx'
import { Shortcuts } from './components/shortcuts.tsx'
import { messageOf } from './logic/message.ts'
import { plainText } from './logic/plain-text.ts'
import { AliasesScreen } from './screens/aliases/aliases.tsx'
import { PoliciesScreen } from './screens/admin/policies.tsx'
import { UsersScreen } from './screens/admin/users.tsx'
import { OverviewScreen } from './screens/overview/overview.tsx'
import { PeerScreen } from './screens/peers/peer.tsx'
import { PeersScreen } from './screens/peers/peers.tsx'
import { AddScreen } from './screens/add/add.tsx'
import { PinScreen } from './screens/pins/pin.tsx'
import { PinsScreen } from './screens/pins/pins.tsx'
import { TrashScreen } from './screens/pins/trash.tsx'
import { LogsScreen } from './screens/system/logs.tsx'
import { SettingsScreen } from './screens/system/settings.tsx'
import { caller, callerName, can, client, isLoggedIn, isRefusal, loadCaller, logOut, needsLogin } from './state/api.ts'
import { notify } from './state/notices.ts'
import { linkTo, route } from './state/route.ts'
import { permittedScreens, screenLabel } from './state/screens.ts'
import type { ScreenName } from './state/screens.ts'
import { useLoaded } from './state/use-loaded.ts'

const SCREENS: Readonly<Record<ScreenName, readonly [ComponentType, LucideIcon]>> = {
  overview: [OverviewScreen, Gauge],
  pins: [PinsScreen, PinIcon],
  add: [AddScreen, UploadIcon],
  aliases: [AliasesScreen, Link2],
  trash: [TrashScreen, Trash2],
  peers: [PeersScreen, Server],
  policies: [PoliciesScreen, ShieldCheck],
  users: [UsersScreen, UsersIcon],
  logs: [LogsScreen, ScrollText],
  settings: [SettingsScreen, SettingsIcon]
}

/** The detail screens of one pin or peer, each with its parent screen in the navigation. */
const DETAILS: ReadonlyMap<string, readonly [ComponentType, ScreenName]> = new Map([
  ['pin', [PinScreen, 'pins']],
  ['peer', [PeerScreen, 'peers']]
])

/** The screen of the current route, or the first permitted screen if that one is unknown or not permitted. */
const current = computed(() => {
  const wanted = DETAILS.get(route.value.screen)?.[1] ?? route.value.screen
  return permittedScreens.value.find((name) => name === wanted) ?? permittedScreens.value[0]
})

export function App(): JSX.Element {
  const main = useRef<HTMLElement>(null)
  const hasSession = isLoggedIn.value && callerName.value !== undefined
  return (
    <>
      <button type="button" class="skip" onClick={() => main.current?.focus()}>
        Skip to content
      </button>
      <Navigation />
      <main ref={main} tabIndex={-1}>
        <Contact />
        {needsLogin.value && !hasSession ? <Login /> : <Screen />}
      </main>
      {needsLogin.value && hasSession && <LoginAgain />}
      <Notices />
      <Shortcuts screens={permittedScreens.value} />
    </>
  )
}

function Navigation(): JSX.Element {
  // The menu collapses only on a phone.
  const [isOpen, setIsOpen] = useState(false)
  const canRead = can('cluster:read')
  const { value: peer } = useLoaded(
    async (signal) => (canRead ? client.value.id({ signal }) : undefined),
    [client.value, canRead]
  )
  const peername = plainText(peer?.peername ?? '', 40)
  const title = `${current.value ? screenLabel(current.value) : 'Log in'} · ${peername || 'IPFS Cluster'}`
  useEffect(() => {
    document.title = title
  }, [title])
  return (
    <nav class="screens" aria-label="IPFS Cluster">
      <div class="brand">
        <Boxes size={24} aria-hidden="true" />
        <span>
          <strong>IPFS Cluster</strong>
          <small class="muted">{peername}</small>
        </span>
      </div>
      <button type="button" class="menu" aria-expanded={isOpen} onClick={() => setIsOpen(!isOpen)}>
        <Menu size={16} aria-hidden="true" /> Menu
      </button>
      <div class="links" onClick={() => setIsOpen(false)}>
        {permittedScreens.value.map((name) => (
          <ScreenLink key={name} name={name} />
        ))}
      </div>
      {isLoggedIn.value && caller.value && (
        <>
          <span class="muted account">
            {plainText(caller.value.name, 64) || 'Local account'} ({caller.value.role})
          </span>
          <button type="button" onClick={() => void logOut().catch(reportLogoutFailure)}>
            Log out
          </button>
        </>
      )}
    </nav>
  )
}

function ScreenLink({ name }: { name: ScreenName }): JSX.Element {
  const [, Icon] = SCREENS[name]
  return (
    <a href={linkTo(name === 'overview' ? '' : name)} aria-current={current.value === name ? 'page' : undefined}>
      <Icon size={16} aria-hidden="true" />
      {screenLabel(name)}
    </a>
  )
}

function Screen(): JSX.Element {
  const { error } = useLoaded(loadCaller, [client.value])
  const name = current.value
  if (name === undefined) return <Data of={{ error }}>{() => null}</Data>
  const [Detail, parent] = DETAILS.get(route.value.screen) ?? []
  const Component = Detail !== undefined && parent === name ? Detail : SCREENS[name][0]
  return <Component key={callerName.value} />
}

function reportLogoutFailure(error: unknown): void {
  if (!isRefusal(error))
    notify(`You are logged out, but the session may stay valid until it expires. ${messageOf(error)}`, true)
}
