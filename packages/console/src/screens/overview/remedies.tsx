import type { PeerOverview, Permission } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { JSX } from 'preact'
import { DialogButton } from '../../components/dialog.tsx'
import { peerLabel } from '../../components/peer-name.tsx'
import { can, client } from '../../state/api.ts'
import { linkTo, route } from '../../state/route.ts'
import type { ScreenName } from '../../texts/en.ts'
import { texts } from '../../texts/index.ts'
import { ManageButton } from '../peers/manage-peer.tsx'

/** Peers that get a button of their own. */
const MAX_PEERS = 3

/** Requests that fix a problem. Each asks first, because it causes traffic or deletes data. */
const ACTIONS = {
  retry: () => consume(client.value.recoverAll()),
  rebuild: () => rebuildShards(undefined),
  collect: async () => {
    const errors: string[] = []
    for await (const { peername, error } of client.value.repoGc())
      if (error !== '') errors.push(`${peername}: ${error}`)
    throwIfAny(errors)
  },
  verify: async () => {
    const errors = new Set<string>()
    for await (const { state, peername, error } of client.value.verify(undefined)) {
      if (state !== 'intact' && state !== 'repaired' && errors.size < MAX_PEERS)
        errors.add(`${peername}: ${error || state}`)
    }
    throwIfAny([...errors])
  },
  acceptLoss: () => client.value.syncGiveUp()
} satisfies Record<string, () => Promise<unknown>>

interface Remedy {
  readonly action?: keyof typeof ACTIONS
  /** Screen with the details or the fix, and the permission that it requires. */
  readonly screen?: readonly [ScreenName, Permission]
  /** True if moving the pins off the affected peers helps. */
  readonly drains?: boolean
}

const PROBLEMS = ['problems', 'cluster:read'] as const
const REBALANCING = ['rebalancing', 'cluster:read'] as const

/** By the name of the check. The fix of any other problem is on the machine of a peer, so it links to that peer. */
const REMEDIES: Readonly<Record<string, Remedy>> = {
  replicas: { screen: PROBLEMS, drains: true },
  untrusted: { screen: PROBLEMS },
  shards: { action: 'rebuild', screen: PROBLEMS },
  peers: { drains: true },
  repair: { screen: ['topology', 'cluster:read'] },
  pins: { action: 'retry', screen: PROBLEMS },
  queue: { action: 'retry' },
  capacity: { action: 'collect', screen: REBALANCING },
  storage: { action: 'collect', screen: REBALANCING },
  blocks: { action: 'verify' },
  sync: { action: 'acceptLoss' },
  policies: { screen: ['policies', 'cluster:read'] },
  aliases: { screen: ['aliases', 'aliases:read'] },
  sites: { screen: ['aliases', 'aliases:read'] },
  webhooks: { screen: ['webhooks', 'admin:read'] }
}

/** False if the problem can be fixed only on the machine of a peer. */
export function hasRemedy(name: string): boolean {
  return Object.hasOwn(REMEDIES, name)
}

/** Buttons for a failing health check. @param peers - the affected peers */
export function Remedies({ name, peers }: { name: string; peers: readonly PeerOverview[] }): JSX.Element {
  const t = texts.value
  const { action, screen, drains = false } = REMEDIES[name] ?? {}
  const isHere = (place: string, item = ''): boolean => route.value.screen === place && route.value.item === item
  const some = peers.slice(0, MAX_PEERS)
  return (
    <div class="buttons">
      {action && can(action === 'acceptLoss' ? 'admin:write' : 'cluster:write') && (
        <DialogButton
          {...t.remedies[action]}
          isMain
          isDangerous={action === 'acceptLoss' || action === 'collect'}
          onSubmit={ACTIONS[action]}
        >
          <p>{t.remedies[action].meaning}</p>
        </DialogButton>
      )}
      {drains &&
        some.map((peer) => peer.schedulingState !== 'drain' && <ManageButton key={peer.id} peer={peer} isDrain />)}
      {screen && can(screen[1]) && !isHere(screen[0]) && (
        <a class="button" href={linkTo(screen[0])}>
          {t.remedies.open(t.screens[screen[0]])}
        </a>
      )}
      {screen === undefined &&
        some
          .filter(({ id }) => !isHere('peer', id))
          .map(({ id, peername }) => (
            <a key={id} class="button" href={linkTo('peer', id)}>
              {t.remedies.open(peerLabel(id, peername))}
            </a>
          ))}
    </div>
  )
}

/**
 * Rebuilds the lost shards of a pin, or of all pins.
 *
 * @throws Error with the reasons if some shards were not rebuilt
 */
export async function rebuildShards(cid: CID | undefined): Promise<void> {
  const errors = new Set<string>()
  for await (const { state, error } of client.value.repairShards(cid)) {
    if ((state === 'failed' || state === 'waiting') && errors.size < MAX_PEERS)
      errors.add(error || texts.value.remedies.waiting)
  }
  throwIfAny([...errors])
}

async function consume(items: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of items) continue
}

function throwIfAny(errors: readonly string[]): void {
  const reasons = errors.filter((error) => error !== '')
  if (reasons.length > 0) throw new Error(texts.value.remedies.partly(reasons.join('; ')))
}
