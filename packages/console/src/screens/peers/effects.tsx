import type { JSX } from 'preact'
import type { PeerId, Safety } from '@ipfs-cluster/api'
import { forecastDrain } from '../../logic/drain-forecast.ts'
import type { DrainForecast } from '../../logic/drain-forecast.ts'
import { formatBytes } from '../../texts/format.ts'
import { Data } from '../../components/data.tsx'
import { State } from '../../components/state.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { client } from '../../state/api.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { texts } from '../../texts/index.ts'
import { Loss } from './loss.tsx'

/** What is missing while a peer is off. */
export function MaintenanceEffect({ peer }: { peer: PeerId }): JSX.Element {
  const loaded = useLoaded((signal) => client.value.safety({ without: [peer], signal }), [client.value, peer])
  return (
    <Data of={loaded}>
      {(safety) => (
        <p>
          {texts.value.effects.whileOff} <Loss safety={safety} />
        </p>
      )}
    </Data>
  )
}

interface DrainPlan {
  readonly forecast: DrainForecast
  /** Known reasons why pins will not move. */
  readonly obstacles: readonly string[]
  readonly safety: Safety
}

/** Where the pins of a peer would go, and what stands in the way. */
export function DrainEffect({ peer }: { peer: PeerId }): JSX.Element {
  const t = texts.value.effects
  // Counting the pins of the peer reads the pinset.
  const loaded = useLoaded((signal) => planDrain(peer, signal), [client.value, peer], { isRenewed: false })
  return (
    <Data of={loaded}>
      {({ forecast: { pins, receivers, free, used, stuck }, obstacles, safety }) => (
        <>
          <p>{t.drain(pins, receivers, formatBytes(free), formatBytes(used))}</p>
          {[...(stuck > 0 ? [t.stuck(stuck)] : []), ...(used > free ? [t.full] : []), ...obstacles].map((obstacle) => (
            <p key={obstacle}>
              <State tone="warn">
                <Untrusted text={obstacle} max={500} />
              </State>
            </p>
          ))}
          <p>
            {t.beforeDrained} <Loss safety={safety} />
          </p>
        </>
      )}
    </Data>
  )
}

async function planDrain(peer: PeerId, signal: AbortSignal): Promise<DrainPlan> {
  const [overview, progress, safety] = await Promise.all([
    client.value.overview({ signal }),
    client.value.peerDrainProgress(peer, { signal }),
    client.value.safety({ without: [peer], signal })
  ])
  return { forecast: forecastDrain(overview, progress), obstacles: progress.reasons, safety }
}
