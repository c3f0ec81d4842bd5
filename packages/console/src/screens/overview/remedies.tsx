import type { PeerOverview, Permission } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { ComponentType, JSX } from 'preact'
import { DialogButton } from '../../components/dialog.tsx'
import { peerLabel } from '../../components/peer-name.tsx'
import { can, client } from '../../state/api.ts'
import { linkTo, route } from '../../state/route.ts'
import { permittedScreens, screenLabel } from '../../state/screens.ts'
import type { ScreenName } from '../../state/screens.ts'
import { ManageButton } from '../peers/manage-peer.tsx'

/** The maximum number of peers that get their own button. */
const MAX_PEERS = 3

interface Remedy {
  /**
   * The button with the fix, and the permission that it requires. The button asks for confirmation, because the fix
   * causes traffic or deletes data.
   */
  readonly action?: readonly [ComponentType<{ cid?: CID }>, Permission]
  /** Screen with the details or the fix. */
  readonly screen?: ScreenName
  /** True if moving the pins off the affected peers helps. */
  readonly drains?: boolean
}

/**
 * The remedies by the name of the check. Any other problem must be fixed on the machine of a peer, so its check links
 * to that peer.
 */
const REMEDIES: Readonly<Record<string, Remedy>> = {
  replicas: { drains: true },
  shards: { action: [RebuildShards, 'cluster:write'] },
  peers: { drains: true },
  repair: { screen: 'peers' },
  pins: { action: [RetryAll, 'cluster:write'] },
  queue: { action: [RetryAll, 'cluster:write'] },
  capacity: { action: [CollectGarbage, 'cluster:write'], screen: 'peers' },
  blocks: { action: [VerifyAll, 'cluster:write'] },
  sync: { action: [AcceptLoss, 'admin:write'] },
  policies: { screen: 'policies' },
  aliases: { screen: 'aliases' },
  ipns: { screen: 'aliases' },
  sites: { screen: 'aliases' },
  webhooks: { screen: 'settings' }
}

/** False if the problem can be fixed only on the machine of a peer. */
export function hasRemedy(name: string): boolean {
  return Object.hasOwn(REMEDIES, name)
}

/**
 * Buttons for a failing health check.
 *
 * @param peers - the affected peers
 */
export function Remedies({ name, peers }: { name: string; peers: readonly PeerOverview[] }): JSX.Element {
  const { action: [Action, permission] = [], screen, drains = false } = REMEDIES[name] ?? {}

  const some = peers.slice(0, MAX_PEERS)
  return (
    <div class="buttons">
      {Action && permission && can(permission) && <Action />}
      {drains &&
        some.map((peer) => peer.schedulingState !== 'drain' && <ManageButton key={peer.id} peer={peer} isDrain />)}
      {screen && permittedScreens.value.includes(screen) && (
        <a class="button" href={linkTo(screen)}>
          Open {screenLabel(screen)}
        </a>
      )}
      {screen === undefined &&
        some
          .filter(({ id }) => id !== route.value.item)
          .map(({ id, peername }) => (
            <a key={id} class="button" href={linkTo('peer', id)}>
              Open {peerLabel(id, peername)}
            </a>
          ))}
    </div>
  )
}

/** Rebuilds the lost shards of a pin, or of all pins. */
export function RebuildShards({ cid }: { cid?: CID }): JSX.Element {
  const rebuild = async (): Promise<void> => {
    const errors = new Set<string>()
    for await (const { state, error } of client.value.repairShards(cid)) {
      if ((state === 'failed' || state === 'waiting') && errors.size < MAX_PEERS)
        errors.add(error || 'a shard is on a peer under maintenance')
    }
    throwIfAny([...errors])
  }
  return (
    <DialogButton
      label="Rebuild shards"
      title="Rebuild the lost shards?"
      done="The rebuild has finished."
      isMain
      onSubmit={rebuild}
    >
      <p>Running peers rebuild the lost shards from the remaining ones. This reads the content over the network.</p>
    </DialogButton>
  )
}

function RetryAll(): JSX.Element {
  const retry = async (): Promise<void> => {
    for await (const _ of client.value.recoverAll()) continue
  }
  return (
    <DialogButton
      label="Retry all"
      title="Retry all failed pins?"
      done="Retrying all failed pins."
      isMain
      onSubmit={retry}
    >
      <p>All peers retry their failed pins and unpins now.</p>
    </DialogButton>
  )
}

function CollectGarbage(): JSX.Element {
  const collect = async (): Promise<void> => {
    const errors: string[] = []
    for await (const { peername, error } of client.value.repoGc())
      if (error !== '') errors.push(`${peername}: ${error}`)
    throwIfAny(errors)
  }
  return (
    <DialogButton
      label="Collect garbage"
      title="Collect garbage on all IPFS nodes?"
      done="Garbage collection has finished."
      isMain
      isDangerous
      onSubmit={collect}
    >
      <p>The IPFS nodes delete all blocks that no pin references.</p>
    </DialogButton>
  )
}

function VerifyAll(): JSX.Element {
  const verify = async (): Promise<void> => {
    const errors = new Set<string>()
    for await (const { state, peername, error } of client.value.verify(undefined)) {
      if (state !== 'intact' && state !== 'repaired' && errors.size < MAX_PEERS)
        errors.add(`${peername}: ${error || state}`)
    }
    throwIfAny([...errors])
  }
  return (
    <DialogButton
      label="Verify and repair"
      title="Verify all pins?"
      done="All replicas are intact."
      isMain
      onSubmit={verify}
    >
      <p>
        The peers read all content, and repair damaged blocks. Keep this page open until they finish, which can take
        hours.
      </p>
    </DialogButton>
  )
}

function AcceptLoss(): JSX.Element {
  return (
    <DialogButton
      label="Accept the loss"
      title="Skip the missing changes?"
      done="The missing changes were skipped."
      isMain
      isDangerous
      onSubmit={() => client.value.syncGiveUp()}
    >
      <p>
        The peer that serves this page stops waiting for changes that no connected peer has. Do this only if the peers
        with those changes are permanently lost.
      </p>
    </DialogButton>
  )
}

function throwIfAny(errors: readonly string[]): void {
  if (errors.length > 0) throw new Error(`The action did not complete everywhere: ${errors.join('; ')}`)
}
