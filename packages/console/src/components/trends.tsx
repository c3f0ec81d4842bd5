import { TREND_RANGES } from '@ipfs-cluster/api'
import type { PeerId, TrendRange, TrendSample } from '@ipfs-cluster/api'
import { Activity } from 'lucide-preact'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { counted, formatBytes, formatCompact } from '../logic/format.ts'
import { client } from '../state/api.ts'
import { useLoaded } from '../state/use-loaded.ts'
import { Chart } from './chart.tsx'
import { Data } from './data.tsx'
import { Card, Empty } from './layout.tsx'

const RANGE_LABELS = { hour: 'Last hour', day: 'Last day' }

const CHARTS = [
  ['written', 'Write throughput', (rate: number) => `${formatBytes(rate)}/s`, 'busy'],
  ['degraded', 'Pins to repair', formatCompact, 'warn'],
  ['failed', 'Failed pins', formatCompact, 'bad'],
  ['queued', 'Queue', formatCompact, 'busy'],
  ['bytes', 'Storage used', formatBytes, 'busy'],
  ['pins', 'Pins', formatCompact, 'busy']
] as const

/** Charts of the last hour or day, for the cluster or for one peer. */
export function Trends({ peer }: { peer?: PeerId }): JSX.Element {
  const [range, setRange] = useState<TrendRange>('hour')
  const loaded = useLoaded((signal) => client.value.trends({ range, peer, signal }), [client.value, range, peer])
  const ranges = (
    <fieldset class="segments">
      <legend class="hidden">Period</legend>
      {TREND_RANGES.map((each) => (
        <label key={each} class="choice">
          <input type="radio" name="range" checked={each === range} onChange={() => setRange(each)} />
          {RANGE_LABELS[each]}
        </label>
      ))}
    </fieldset>
  )
  return (
    <Card title="Trends" actions={ranges}>
      <Data of={loaded}>
        {(samples) =>
          samples.length === 0 ? (
            <Empty icon={Activity}>
              {peer === undefined
                ? 'The charts appear within a minute after the peer starts.'
                : 'This peer has reported no figures yet. Go peers and followers report none.'}
            </Empty>
          ) : (
            <>
              <div class="charts">
                {CHARTS.filter(([name]) => peer === undefined || name !== 'degraded').map(
                  ([name, title, format, tone]) => (
                    <Chart
                      key={name}
                      title={title}
                      times={samples.map(({ time }) => time.seconds)}
                      values={name === 'written' ? writeRates(samples) : samples.map((sample) => sample[name] ?? null)}
                      format={format}
                      tone={tone}
                    />
                  )
                )}
              </div>
              <OmittedPeers samples={samples} />
            </>
          )
        }
      </Data>
    </Card>
  )
}

/** Bytes per second since the previous sample. */
function writeRates(samples: readonly TrendSample[]): (number | null)[] {
  return samples.map(({ time, written }, index) => {
    const before = samples[index - 1]
    if (written === undefined || before?.written === undefined) return null
    return Math.round((written - before.written) / Math.max(1, time.seconds - before.time.seconds))
  })
}

function OmittedPeers({ samples }: { samples: readonly TrendSample[] }): JSX.Element | null {
  const peers = Math.max(...samples.map(({ omitted = 0 }) => omitted))
  if (peers === 0) return null
  return (
    <p class="hint">
      At times, {counted(peers, 'peer')} reported no figures, and the totals exclude {peers === 1 ? 'it' : 'them'}.
    </p>
  )
}
