import type {
  DrainProgressInfo,
  Overview,
  PeerOverview,
  RebalanceProgressInfo,
  RepairProgressInfo,
  SyncProgressInfo
} from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Bar } from '../../components/bar.tsx'
import { Data } from '../../components/data.tsx'
import { Card } from '../../components/layout.tsx'
import { peerTone } from '../../components/peer-figures.tsx'
import { peerLabel } from '../../components/peer-name.tsx'
import { estimateOf, withObservation } from '../../logic/estimate.ts'
import type { Observation } from '../../logic/estimate.ts'
import { counted, formatCount, formatDistance } from '../../logic/format.ts'
import { timeUntil } from '../../state/ages.ts'
import { client } from '../../state/api.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { loadDrains } from '../peers/drains.tsx'

interface Progress {
  readonly repair: RepairProgressInfo
  readonly rebalance: RebalanceProgressInfo
  readonly sync: SyncProgressInfo
  readonly drains: readonly DrainProgressInfo[]
}

interface Task {
  readonly id: string
  readonly label: string
  readonly left: number
  /** The amount of finished work. Absent if the total is unknown. */
  readonly done?: number
}

/** Pending and running work with its rate and ETA: pins, repair, drains, rebalancing and synchronization. */
export function Work({ overview }: { overview: Overview }): JSX.Element | null {
  const loaded = useLoaded(loadProgress, [client.value])
  const tasks = loaded.value ? tasksOf(overview.peers, loaded.value).filter(({ left }) => left > 0) : []
  const pending = loaded.value ? pendingRepairs(overview, loaded.value.repair) : []
  if (tasks.length + pending.length === 0 && loaded.error === undefined) return null
  return (
    <Card title="Repair and transfers">
      <Data of={loaded}>
        {() => (
          <ul class="tasks">
            {pending.map((line) => (
              <li key={line}>{line}</li>
            ))}
            {tasks.map(({ id, label, left, done }) => (
              <li key={id}>
                {label}
                {done !== undefined && <Bar used={done} total={done + left} isProgress />}
                <Estimate left={left} at={loaded.at ?? 0} />
              </li>
            ))}
          </ul>
        )}
      </Data>
    </Card>
  )
}

/** Describes when repair will replace the replicas of each failed peer, or that it never will. */
function pendingRepairs(
  { peers, pins, erasure, repinning, isTrashOff }: Overview,
  { startsAt = {} }: RepairProgressInfo
): string[] {
  // Repair ignores pins that have their minimum number of replicas.
  if (pins.underReplicated + pins.unavailable + (erasure?.reduced ?? 0) + (erasure?.critical ?? 0) === 0) return []
  const failed = peers.filter(
    (peer) => peerTone(peer) === 'bad' && peer.allocated > 0 && peer.schedulingState !== 'drain'
  )
  const trash = isTrashOff === true ? ['Trash is off (cluster.trash_retention): removals cannot be undone.'] : []
  if (failed.length > 0 && !repinning)
    return ['Repair is off (cluster.disable_repinning): lost replicas are not replaced.', ...trash]
  const usable = peers.filter(({ state, trust }) => state === 'up' && trust === 'trusted').length
  const [fewest = 0] = Object.keys(pins.byReplicas).map(Number)
  const caveat = pins.underReplicated > 0 && fewest >= usable ? ' No peer is free for new replicas, so add one.' : ''
  return failed.flatMap(({ id, peername }) => {
    const start = startsAt[id]?.toMilliseconds()
    return start === undefined
      ? []
      : `Repair starts ${timeUntil(start)}, unless ${peerLabel(id, peername)} returns.${caveat}`
  })
}

function Estimate({ left, at }: Observation): JSX.Element {
  const [observations, setObservations] = useState<readonly Observation[]>([])
  useEffect(() => setObservations((before) => withObservation(before, { at, left })), [at])
  const estimate = estimateOf(observations)
  return (
    <div class="note">
      {estimate
        ? `${formatCount(estimate.perMinute)} per minute, done ${formatDistance(estimate.remaining)}`
        : 'No progress measured yet'}
    </div>
  )
}

async function loadProgress(signal: AbortSignal): Promise<Progress> {
  const [repair, rebalance, sync, drains] = await Promise.all([
    client.value.repairProgress({ signal }),
    client.value.rebalanceProgress({ signal }),
    client.value.sync({ signal }),
    loadDrains(signal)
  ])
  return { repair, rebalance, sync, drains }
}

function tasksOf(peers: readonly PeerOverview[], { repair, rebalance, sync, drains }: Progress): Task[] {
  const queued = peers.reduce((sum, { inProgress = 0 }) => sum + inProgress, 0)
  const unrepaired = repair.waiting + repair.failed
  const unmoved = rebalance.state === 'idle' ? 0 : rebalance.total - rebalance.done - rebalance.failed
  // Changes are fetched from the newest down to the height that is complete.
  const unsynced = sync.state === 'complete' ? 0 : Math.max(1, sync.missing, sync.reached - sync.height)
  return [
    { id: 'pins', label: `${counted(queued, 'pin')} in progress or queued`, left: queued },
    {
      id: 'repair',
      label: `Replacing lost replicas: ${counted(unrepaired, 'pin')} left`,
      left: unrepaired
    },
    ...drains.map(({ peer, total, left }) => {
      const name = peerLabel(peer, peers.find(({ id }) => id === peer)?.peername)
      return {
        id: peer,
        label: `Draining ${name}: ${counted(left, 'pin')} left`,
        left,
        done: Math.max(0, total - left)
      }
    }),
    {
      id: 'rebalance',
      label: `Rebalancing: ${formatCount(rebalance.done)} of ${formatCount(rebalance.total)} pins moved`,
      left: unmoved,
      done: rebalance.done
    },
    { id: 'sync', label: `Fetching changes from other peers: ${formatCount(sync.missing)} missing`, left: unsynced }
  ]
}
