import type { PeerId, TimelineEntry } from '@ipfs-cluster/api'
import { History } from 'lucide-preact'
import type { JSX } from 'preact'
import { Data } from '../../components/data.tsx'
import { Card, Empty } from '../../components/layout.tsx'
import { State } from '../../components/state.tsx'
import type { Tone } from '../../components/state.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { ageInCluster } from '../../state/ages.ts'
import { client } from '../../state/api.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { formatTime } from '../../texts/format.ts'
import { texts } from '../../texts/index.ts'

/** Entries that are shown at first. */
const FIRST_ENTRIES = 6

const TONES: Readonly<Record<string, Tone>> = { ok: 'good', warning: 'warn', critical: 'bad', info: 'busy' }

/** Recent events of the cluster, or those that concern one peer. */
export function Timeline({ peer }: { peer?: PeerId }): JSX.Element {
  const t = texts.value.timeline
  const loaded = useLoaded((signal) => client.value.timeline({ signal }), [client.value])
  return (
    <Card title={t.title}>
      <Data of={loaded}>
        {(all) => {
          const entries = all.filter(({ peers }) => peer === undefined || peers.includes(peer))
          if (entries.length === 0) return <Empty icon={History}>{peer === undefined ? t.none : t.noneOfPeer}</Empty>
          return (
            <>
              <Entries entries={entries.slice(0, FIRST_ENTRIES)} />
              {entries.length > FIRST_ENTRIES && (
                <details>
                  <summary>{t.older(entries.length - FIRST_ENTRIES)}</summary>
                  <Entries entries={entries.slice(FIRST_ENTRIES)} />
                </details>
              )}
            </>
          )
        }}
      </Data>
    </Card>
  )
}

function Entries({ entries }: { entries: readonly TimelineEntry[] }): JSX.Element {
  return (
    <ol class="timeline">
      {entries.map(({ time, severity, text }, index) => (
        <li key={index}>
          <State tone={TONES[severity] ?? 'unknown'}>
            <Untrusted text={text} max={300} />
          </State>
          <time class="muted" title={formatTime(time.toMilliseconds())}>
            {ageInCluster(time.toMilliseconds())}
          </time>
        </li>
      ))}
    </ol>
  )
}
