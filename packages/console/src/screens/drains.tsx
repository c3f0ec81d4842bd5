import type { JSX } from 'preact'
import type { DrainProgressInfo, PeerId } from '@ipfs-cluster/api'
import { Bar } from '../components/bar.tsx'
import { PeerName } from '../components/peer-name.tsx'
import { Untrusted } from '../components/untrusted.tsx'
import { can, client } from '../state/api.ts'
import { perform } from '../state/notices.ts'
import { useLoaded } from '../state/use-loaded.ts'
import { texts } from '../texts/index.ts'

/** Peers that are being drained, and how far that is. */
export function Drains({ names }: { names: ReadonlyMap<PeerId, string> }): JSX.Element | null {
  const t = texts.value.rebalancing
  const { value: drains = [] } = useLoaded(loadDrains, [client.value])
  if (drains.length === 0) return null
  return (
    <section>
      <h2>{t.drains}</h2>
      {drains.map(({ peer, total, left, reasons }) => (
        <div key={peer}>
          <p class="buttons">
            <PeerName id={peer} name={names.get(peer) ?? ''} /> <Bar used={total - left} total={total} />
            {left === 0 ? t.drained : t.left(left)}
            {can('cluster:write') && (
              <button type="button" onClick={() => void perform(() => client.value.peerUncordon(peer), t.stopped)}>
                {t.stop}
              </button>
            )}
          </p>
          {reasons.map((reason) => (
            <p key={reason} class="note">
              <Untrusted text={reason} max={500} />
            </p>
          ))}
        </div>
      ))}
    </section>
  )
}

async function loadDrains(signal: AbortSignal): Promise<readonly DrainProgressInfo[]> {
  const schedulingStates = await client.value.schedulingStates({ signal })
  const drained = schedulingStates.filter(({ kind }) => kind === 'drain')
  return Promise.all(drained.map(({ peer }) => client.value.peerDrainProgress(peer, { signal })))
}
