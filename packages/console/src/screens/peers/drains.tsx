import type { DrainProgressInfo, PeerId } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { Bar } from '../../components/bar.tsx'
import { Card, Notes } from '../../components/layout.tsx'
import { PeerName } from '../../components/peer-name.tsx'
import { counted } from '../../logic/format.ts'
import { can, client } from '../../state/api.ts'
import { perform } from '../../state/notices.ts'
import { useLoaded } from '../../state/use-loaded.ts'

/** Lists the peers that are being drained, with their progress. */
export function Drains({ names, only }: { names: ReadonlyMap<PeerId, string>; only?: PeerId }): JSX.Element | null {
  const { value = [] } = useLoaded(loadDrains, [client.value])
  const drains = value.filter(({ peer }) => only === undefined || peer === only)
  if (drains.length === 0) return null
  return (
    <Card title="Drains">
      {drains.map(({ peer, total, left, reasons }) => (
        <div key={peer}>
          <p class="buttons">
            <PeerName id={peer} name={names.get(peer) ?? ''} /> <Bar used={total - left} total={total} isProgress />
            {left === 0 ? 'drained, safe to remove' : `${counted(left, 'pin')} left`}
            {can('cluster:write') && (
              <button
                type="button"
                onClick={() => void perform(() => client.value.peerUncordon(peer, 'drain'), 'Drain canceled.')}
              >
                Cancel drain
              </button>
            )}
          </p>
          <Notes lines={reasons} />
        </div>
      ))}
    </Card>
  )
}

export async function loadDrains(signal: AbortSignal): Promise<readonly DrainProgressInfo[]> {
  const schedulingStates = await client.value.schedulingStates({ signal })
  const drained = schedulingStates.filter(({ kind }) => kind === 'drain')
  return Promise.all(drained.map(({ peer }) => client.value.peerDrainProgress(peer, { signal })))
}
