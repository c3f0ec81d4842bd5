import type { JSX } from 'preact'
import type { PeerOverview, RebalanceProgressInfo, RepairProgressInfo, SyncProgressInfo } from '@ipfs-cluster/api'
import { client } from '../state/api.ts'
import { useLoaded } from '../state/use-loaded.ts'
import { texts } from '../texts/index.ts'

interface Progress {
  readonly repair: RepairProgressInfo
  readonly rebalance: RebalanceProgressInfo
  readonly sync: SyncProgressInfo
}

/** What the cluster is doing: pins in progress, repair, rebalancing, synchronization. */
export function Work({ peers }: { peers: readonly PeerOverview[] }): JSX.Element {
  const { value } = useLoaded(loadProgress, [client.value])
  const t = texts.value
  const lines = [...pinWork(peers), ...(value === undefined ? [] : progressLines(value))]
  return (
    <section>
      <h2>{t.work.title}</h2>
      {lines.length === 0 ? (
        <p class="muted">{t.work.nothing}</p>
      ) : (
        <ul>
          {lines.map((line) => (
            <li key={line}>{line}</li>
          ))}
        </ul>
      )}
    </section>
  )
}

async function loadProgress(signal: AbortSignal): Promise<Progress> {
  const [repair, rebalance, sync] = await Promise.all([
    client.value.repairProgress({ signal }),
    client.value.rebalanceProgress({ signal }),
    client.value.sync({ signal })
  ])
  return { repair, rebalance, sync }
}

function pinWork(peers: readonly PeerOverview[]): string[] {
  const count = peers.reduce((sum, { inProgress = 0 }) => sum + inProgress, 0)
  return count === 0 ? [] : [texts.value.work.pins(count)]
}

function progressLines({ repair, rebalance, sync }: Progress): string[] {
  const t = texts.value.work
  return [
    ...(repair.placed + repair.waiting + repair.failed > 0
      ? [t.repair(repair.placed, repair.waiting + repair.failed)]
      : []),
    ...(rebalance.state === 'idle' ? [] : [t.rebalance(rebalance.done, rebalance.total)]),
    ...(sync.state === 'complete' ? [] : [t.sync(sync.missing)])
  ]
}
