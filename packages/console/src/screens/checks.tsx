import type { JSX } from 'preact'
import { Data } from '../components/data.tsx'
import { State } from '../components/state.tsx'
import type { Tone } from '../components/state.tsx'
import { Untrusted } from '../components/untrusted.tsx'
import { ageInCluster } from '../state/ages.ts'
import { client } from '../state/api.ts'
import { useLoaded } from '../state/use-loaded.ts'
import { texts } from '../texts/index.ts'

const TONES: Readonly<Record<string, Tone>> = { warning: 'warn', critical: 'bad', unknown: 'unknown' }

/** Times in texts, such as `2026-12-20T19:56:43.067Z`. */
const TIME = /\d{4}-\d\d-\d\dT\d\d:\d\d:[\d.]+Z/g

/** Named checks of the cluster that found something, with what to do. */
export function Checks(): JSX.Element {
  const loaded = useLoaded((signal) => client.value.healthChecks({ signal }), [client.value])
  const t = texts.value.checks
  return (
    <section>
      <h2>{t.title}</h2>
      <Data of={loaded}>
        {(checks) => {
          const found = checks.filter(({ state }) => state !== 'ok')
          return (
            <ul class="checks">
              {found.map(({ name, state, text, advice }) => (
                <li key={name}>
                  <State tone={TONES[state] ?? 'unknown'}>
                    <Untrusted text={withAges(text)} max={1000} />
                  </State>
                  <div class="note">
                    <Untrusted text={advice} max={1000} />
                  </div>
                </li>
              ))}
              <li class="muted">{t.passed(checks.length - found.length)}</li>
            </ul>
          )
        }}
      </Data>
    </section>
  )
}

function withAges(text: string): string {
  return text.replace(TIME, (time) => ageInCluster(Date.parse(time)))
}
