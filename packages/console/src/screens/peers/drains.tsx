import type { DrainProgressInfo, PeerId } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { Bar } from '../../components/bar.tsx'
import { Card, Notes } from '../../components/layout.tsx'
import { PeerName } from '../../components/peer-name.tsx'
import { can, client } from '../../state/api.ts'
import { perform } from '../../state/notices.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { texts } from '../../texts/index.ts'

/** Peers that are being drained, and how far that is. */
export function Drains({ names, only }: { names: ReadonlyMap<PeerId, string>; only?: PeerId }): JSX.Element | null {
  const t = texts.value.rebalancing
  const { value = [] } = useLoaded(loadDrains, [client.value])
  const drains = value.filter(({ peer }) => only === undefined || peer === only)
  if (drains.length === 0) return null
  return (
    <Card title={t.drains}>
      {drains.map(({ peer, total, left, reasons }) => (
        <div key={peer}>
          <p class="buttons">
            <PeerName id={peer} name={names.get(peer) ?? ''} /> <Bar used={total - left} total={total} isProgress />
            {left === 0 ? t.drained : t.left(left)}
            {can('cluster:write') && (
              <button type="button" onClick={() => void perform(() => client.value.peerUncordon(peer), t.stopped)}>
                {t.stop}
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
