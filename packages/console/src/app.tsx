import type { Permission } from '@ipfs-cluster/api'
import { computed } from '@preact/signals'
import {
  Ban,
  Boxes,
  Gauge,
  KeyRound,
  Link2,
  Network,
  PinIcon,
  Scale,
  ScrollText,
  Server,
  SettingsIcon,
  ShieldCheck,
  Trash2,
  TriangleAlert,
  UploadIcon,
  UsersIcon,
  WebhookIcon
} from 'lucide-preact'
import type { LucideIcon } from 'lucide-preact'
import type { ComponentType, JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { Contact } from './components/contact.tsx'
import { Data } from './components/data.tsx'
import { Login, LoginAgain } from './components/login.tsx'
import { Notices } from './components/notices.tsx'
import { Shortcuts } from './components/shortcuts.tsx'
import { plainText } from './logic/plain-text.ts'
import { AliasesScreen } from './screens/admin/aliases.tsx'
import { DenylistScreen } from './screens/admin/denylist.tsx'
import { PoliciesScreen } from './screens/admin/policies.tsx'
import { TokensScreen } from './screens/admin/tokens.tsx'
import { UsersScreen } from './screens/admin/users.tsx'
import { WebhooksScreen } from './screens/admin/webhooks.tsx'
import { OverviewScreen } from './screens/overview/overview.tsx'
import { ProblemsScreen } from './screens/overview/problems.tsx'
import { PeerScreen } from './screens/peers/peer.tsx'
import { PeersScreen } from './screens/peers/peers.tsx'
import { RebalancingScreen } from './screens/peers/rebalancing.tsx'
import { TopologyScreen } from './screens/peers/topology.tsx'
import { AddScreen } from './screens/pins/add.tsx'
import { PinScreen } from './screens/pins/pin.tsx'
import { PinsScreen } from './screens/pins/pins.tsx'
import { TrashScreen } from './screens/pins/trash.tsx'
import { LogsScreen } from './screens/system/logs.tsx'
import { SettingsScreen } from './screens/system/settings.tsx'
import { caller, callerName, can, client, isLoggedIn, isRefusal, loadCaller, logOut, needsLogin } from './state/api.ts'
import { notify } from './state/notices.ts'
import { linkTo, route } from './state/route.ts'
import { useLoaded } from './state/use-loaded.ts'
import type { ScreenName, Texts } from './texts/en.ts'
import { texts } from './texts/index.ts'

type Entry = readonly [
  screen: ComponentType,
  permission: Permission,
  icon: LucideIcon,
  section: keyof Texts['sections']
]

/** Screens in the navigation, with the permission that each one requires. */
const SCREENS: Readonly<Record<ScreenName, Entry>> = {
  overview: [OverviewScreen, 'cluster:read', Gauge, 'status'],
  problems: [ProblemsScreen, 'cluster:read', TriangleAlert, 'status'],
  pins: [PinsScreen, 'pins:read', PinIcon, 'content'],
  add: [AddScreen, 'pins:write', UploadIcon, 'content'],
  aliases: [AliasesScreen, 'aliases:read', Link2, 'content'],
  policies: [PoliciesScreen, 'cluster:read', ShieldCheck, 'content'],
  denylist: [DenylistScreen, 'cluster:read', Ban, 'content'],
  trash: [TrashScreen, 'pins:read', Trash2, 'content'],
  topology: [TopologyScreen, 'cluster:read', Network, 'cluster'],
  peers: [PeersScreen, 'cluster:read', Server, 'cluster'],
  rebalancing: [RebalancingScreen, 'cluster:read', Scale, 'cluster'],
  logs: [LogsScreen, 'logs:read', ScrollText, 'cluster'],
  users: [UsersScreen, 'admin:read', UsersIcon, 'administration'],
  tokens: [TokensScreen, 'account:read', KeyRound, 'administration'],
  webhooks: [WebhooksScreen, 'admin:read', WebhookIcon, 'administration'],
  settings: [SettingsScreen, 'identity', SettingsIcon, 'administration']
}

/** Screens of one item, with the screen in the navigation that they belong to. */
const DETAILS: ReadonlyMap<string, readonly [ComponentType, ScreenName]> = new Map([
  ['pin', [PinScreen, 'pins']],
  ['peer', [PeerScreen, 'peers']]
])

const permitted = computed(() => (Object.keys(SCREENS) as ScreenName[]).filter((name) => can(SCREENS[name][1])))

/** The screen of the current route. If that is unknown or not permitted, the first permitted screen. */
const current = computed(() => {
  const wanted = DETAILS.get(route.value.screen)?.[1] ?? route.value.screen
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
      <div class="brand">
        <Boxes size={24} aria-hidden="true" />
        <span>
          <strong>IPFS Cluster</strong>
          <small class="muted">{peername}</small>
        </span>
      </div>
      {[...Map.groupBy(permitted.value, (name) => SCREENS[name][3])].map(([section, names]) => (
        <div key={section} class="section" role="group" aria-label={t.sections[section]}>
          {canRead && section !== 'status' && (
            <small class="muted" aria-hidden="true">
              {t.sections[section]}
            </small>
          )}
          {names.map((name) => (
            <ScreenLink key={name} name={name} />
          ))}
        </div>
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

function ScreenLink({ name }: { name: ScreenName }): JSX.Element {
  const [, , Icon] = SCREENS[name]
  return (
    <a href={linkTo(name === 'overview' ? '' : name)} aria-current={current.value === name ? 'page' : undefined}>
      <Icon size={16} aria-hidden="true" />
      {texts.value.screens[name]}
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
  if (!isRefusal(error)) notify(texts.value.login.notRevoked, true)
}
