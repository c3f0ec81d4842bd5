import type { PeerId, TimelineEntry } from '@ipfs-cluster/api'
import { History } from 'lucide-preact'
import type { JSX } from 'preact'
import { Data } from '../../components/data.tsx'
import { Card, Empty } from '../../components/layout.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { counted, formatTime } from '../../logic/format.ts'
import { ageInCluster } from '../../state/ages.ts'
import { client } from '../../state/api.ts'
import { useLoaded } from '../../state/use-loaded.ts'

/** The number of entries that are shown initially. */
const FIRST_ENTRIES = 6

/** Lists the recent events of the cluster, or only the events that concern one peer. */
export function Timeline({ peer }: { peer?: PeerId }): JSX.Element {
  const loaded = useLoaded((signal) => client.value.timeline({ signal }), [client.value])
  return (
    <Card title="Events">
      <Data of={loaded}>
        {(all) => {
          const entries = all.filter(({ peers }) => peer === undefined || peers.includes(peer))
          if (entries.length === 0)
            return (
              <Empty icon={History}>
                {peer === undefined
                  ? 'No events yet. Changes of peers, health checks and aliases appear here.'
                  : 'No recent events concern this peer.'}
              </Empty>
            )
          return (
            <>
              <Entries entries={entries.slice(0, FIRST_ENTRIES)} />
              {entries.length > FIRST_ENTRIES && (
                <details>
                  <summary>{counted(entries.length - FIRST_ENTRIES, 'older event')}</summary>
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

/** Lists events without state symbols, because a past problem must not look like a current one. */
function Entries({ entries }: { entries: readonly TimelineEntry[] }): JSX.Element {
  return (
    <ol class="timeline">
      {entries.map(({ time, text }, index) => (
        <li key={index}>
          <Untrusted text={text} max={300} />
          <time class="muted" title={formatTime(time.toMilliseconds())}>
            {ageInCluster(time.toMilliseconds())}
          </time>
        </li>
      ))}
    </ol>
  )
}
