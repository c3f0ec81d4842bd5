import type {
  DrainProgressInfo,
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
import { peerLabel } from '../../components/peer-name.tsx'
import { estimateOf, withObservation } from '../../logic/estimate.ts'
import type { Observation } from '../../logic/estimate.ts'
import { client } from '../../state/api.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { formatDistance } from '../../texts/format.ts'
import { texts } from '../../texts/index.ts'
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
  /** Absent if the total is unknown. */
  readonly done?: number
}

/** Running work with its rate and ETA: pins, repair, drains, rebalancing and synchronization. */
export function Work({ peers }: { peers: readonly PeerOverview[] }): JSX.Element {
  const loaded = useLoaded(loadProgress, [client.value])
  const t = texts.value.work
  return (
    <Card title={t.title}>
      <Data of={loaded}>
        {(progress) => {
          const tasks = tasksOf(peers, progress).filter(({ left }) => left > 0)
          if (tasks.length === 0) return <p class="muted">{t.nothing}</p>
          return (
            <ul class="tasks">
              {tasks.map(({ id, label, left, done }) => (
                <li key={id}>
                  {label}
                  {done !== undefined && <Bar used={done} total={done + left} isProgress />}
                  <Estimate left={left} at={loaded.at ?? 0} />
                </li>
              ))}
            </ul>
          )
        }}
      </Data>
    </Card>
  )
}

function Estimate({ left, at }: Observation): JSX.Element {
  const t = texts.value.work
  const [observations, setObservations] = useState<readonly Observation[]>([])
  useEffect(() => setObservations((before) => withObservation(before, { at, left })), [at])
  const estimate = estimateOf(observations)
  return (
    <div class="note">
      {estimate ? t.estimate(estimate.perMinute, formatDistance(estimate.remaining)) : t.noEstimate}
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
  const t = texts.value.work
  const queued = peers.reduce((sum, { inProgress = 0 }) => sum + inProgress, 0)
  const unrepaired = repair.waiting + repair.failed
  const unmoved = rebalance.state === 'idle' ? 0 : rebalance.total - rebalance.done - rebalance.failed
  // Changes are fetched from the newest down to the height that is complete.
  const unsynced = sync.state === 'complete' ? 0 : Math.max(1, sync.missing, sync.reached - sync.height)
  return [
    { id: 'pins', label: t.pins(queued), left: queued },
    { id: 'repair', label: t.repair(repair.placed, unrepaired), left: unrepaired, done: repair.placed },
    ...drains.map(({ peer, total, left }) => {
      const name = peerLabel(peer, peers.find(({ id }) => id === peer)?.peername)
      return { id: peer, label: t.drain(name, left), left, done: Math.max(0, total - left) }
    }),
    { id: 'rebalance', label: t.rebalance(rebalance.done, rebalance.total), left: unmoved, done: rebalance.done },
    { id: 'sync', label: t.sync(sync.missing), left: unsynced }
  ]
}
