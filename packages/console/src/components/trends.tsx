import { TREND_RANGES } from '@ipfs-cluster/api'
import type { PeerId, TrendRange, TrendSample } from '@ipfs-cluster/api'
import { Activity } from 'lucide-preact'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { client } from '../state/api.ts'
import { useLoaded } from '../state/use-loaded.ts'
import { formatBytes, formatCompact } from '../texts/format.ts'
import { texts } from '../texts/index.ts'
import { Chart } from './chart.tsx'
import { Data } from './data.tsx'
import { Card, Empty } from './layout.tsx'

const SUMS: ReadonlySet<string> = new Set(['bytes', 'queued', 'failed'])

const CHARTS = [
  ['pins', formatCompact, 'busy'],
  ['bytes', formatBytes, 'busy'],
  ['queued', formatCompact, 'busy'],
  ['failed', formatCompact, 'bad'],
  ['degraded', formatCompact, 'warn']
] as const

/** Charts of the last hour or day, for the cluster or for one peer. */
export function Trends({ peer }: { peer?: PeerId }): JSX.Element {
  const t = texts.value.trends
  const [range, setRange] = useState<TrendRange>('hour')
  const loaded = useLoaded((signal) => client.value.trends({ range, peer, signal }), [client.value, range, peer])
  const ranges = (
    <fieldset class="segments">
      <legend class="hidden">{t.range}</legend>
      {TREND_RANGES.map((each) => (
        <label key={each} class="choice">
          <input type="radio" name="range" checked={each === range} onChange={() => setRange(each)} />
          {t.ranges[each]}
        </label>
      ))}
    </fieldset>
  )
  return (
    <Card title={t.title} actions={ranges}>
      <Data of={loaded}>
        {(samples) =>
          samples.length === 0 ? (
            <Empty icon={Activity}>{peer === undefined ? t.none : t.noneOfPeer}</Empty>
          ) : (
            <>
              <div class="charts">
                {CHARTS.filter(([name]) => peer === undefined || name !== 'degraded').map(([name, format, tone]) => (
                  <Chart
                    key={name}
                    title={t.figures[name]}
                    times={samples.map(({ time }) => time.seconds)}
                    values={samples.map((sample) => sample[name] ?? null)}
                    isPartial={samples.map(({ omitted }) => omitted !== undefined && SUMS.has(name))}
                    format={format}
                    tone={tone}
                  />
                ))}
              </div>
              <OmittedPeers samples={samples} />
            </>
          )
        }
      </Data>
    </Card>
  )
}

function OmittedPeers({ samples }: { samples: readonly TrendSample[] }): JSX.Element | null {
  const peers = Math.max(...samples.map(({ omitted = 0 }) => omitted))
  return peers === 0 ? null : <p class="hint">{texts.value.trends.omitted(peers)}</p>
}
