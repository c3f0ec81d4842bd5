import type { JSX } from 'preact'
import { cidToText } from '@ipfs-cluster/api'
import type { CodedItemInfo } from '@ipfs-cluster/api'
import { Data } from '../components/data.tsx'
import { PinLink } from '../components/pin-link.tsx'
import { State } from '../components/state.tsx'
import { client } from '../state/api.ts'
import { useLoaded } from '../state/use-loaded.ts'
import { texts } from '../texts/index.ts'

const MAX_SHOWN = 100

/** Erasure-coded items that have lost shards. @param count - when it changes, they are listed again */
export function CodedAtRisk({ count }: { count: number }): JSX.Element {
  const t = texts.value
  const loaded = useLoaded(loadItems, [client.value, count], { isRenewed: false })
  return (
    <section>
      <h2>{t.coded.title(count)}</h2>
      <Data of={loaded}>
        {(items) => (
          <table class="wide" data-rows>
            <thead>
              <tr>
                <th>{t.pins.name}</th>
                <th>{t.peers.state}</th>
              </tr>
            </thead>
            <tbody>
              {items.map((item) => (
                <tr key={cidToText(item.cid)}>
                  <td>
                    <PinLink pin={item} />
                  </td>
                  <td data-label={t.peers.state}>
                    {item.state === 'unknown' ? (
                      <State tone="unknown">{t.losses.unknown}</State>
                    ) : (
                      <State tone={item.margin < 0 ? 'bad' : 'warn'}>
                        {item.state === 'crowded'
                          ? t.coded.crowded(item.toleratedPeers, item.promisedPeers)
                          : t.coded.margin(item.margin)}
                      </State>
                    )}
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        )}
      </Data>
    </section>
  )
}

async function loadItems(signal: AbortSignal): Promise<readonly CodedItemInfo[]> {
  const items: CodedItemInfo[] = []
  for await (const item of client.value.codedItems({ signal, atRisk: true })) if (items.push(item) === MAX_SHOWN) break
  return items
}
