import type { JSX } from 'preact'
import { cidToText } from '@ipfs-cluster/api'
import type { GlobalPinInfo } from '@ipfs-cluster/api'
import { groupFailures } from '../logic/failures.ts'
import type { FailureGroup } from '../logic/failures.ts'
import { Data } from '../components/data.tsx'
import { PinLink } from '../components/pin-link.tsx'
import { Untrusted } from '../components/untrusted.tsx'
import { can, client } from '../state/api.ts'
import { loadFailures, MAX_FAILURES } from '../state/failures.ts'
import { perform } from '../state/notices.ts'
import { useLoaded } from '../state/use-loaded.ts'
import { texts } from '../texts/index.ts'

/** Pins that are shown of each group. */
const MAX_SHOWN = 20

/** Requests to retry pins that are sent at a time. */
const CONCURRENCY = 4

/** Pins that have failed on some peer, by reason. @param count - when it changes, they are listed again */
export function Failures({ count }: { count: number }): JSX.Element {
  const loaded = useLoaded(loadFailures, [client.value, count], { isRenewed: false })
  return (
    <Data of={loaded}>
      {(pins) => (
        <>
          {groupFailures(pins).map((group) => (
            <Group key={group.reason} group={group} />
          ))}
          {pins.length === MAX_FAILURES && <p class="hint">{texts.value.problems.first(MAX_FAILURES)}</p>}
        </>
      )}
    </Data>
  )
}

function Group({ group: { reason, pins } }: { group: FailureGroup }): JSX.Element {
  const t = texts.value
  return (
    <section>
      <h2>{t.problems.failed(pins.length)}</h2>
      <p class="buttons">
        <Untrusted text={reason} />
        {can('pins:write') && (
          <button type="button" onClick={() => void perform(() => retryAll(pins), t.problems.retried(pins.length))}>
            {t.problems.retry}
          </button>
        )}
      </p>
      <table class="wide" data-rows>
        <thead>
          <tr>
            <th>{t.pins.name}</th>
            <th>{t.problems.failedOn}</th>
          </tr>
        </thead>
        <tbody>
          {pins.slice(0, MAX_SHOWN).map((pin) => (
            <tr key={cidToText(pin.cid)}>
              <td>
                <PinLink pin={pin} />
              </td>
              <td data-label={t.problems.failedOn}>
                <Untrusted
                  text={Object.values(pin.peerMap)
                    .map(({ peername }) => peername)
                    .join(', ')}
                />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {pins.length > MAX_SHOWN && <p class="muted">{t.problems.more(pins.length - MAX_SHOWN)}</p>}
    </section>
  )
}

async function retryAll(pins: readonly GlobalPinInfo[]): Promise<void> {
  const waiting = pins.values()
  const work = async (): Promise<void> => {
    for (const { cid } of waiting) await client.value.recover(cid)
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, work))
}
