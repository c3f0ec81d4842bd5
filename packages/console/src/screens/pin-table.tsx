import type { JSX } from 'preact'
import { cidToText } from '@ipfs-cluster/api'
import type { GlobalPinInfo, SizedPin } from '@ipfs-cluster/api'
import { errorOf, silentPeersOf } from '../logic/replicas.ts'
import { Replicas } from '../components/replicas.tsx'
import { PinLink } from '../components/pin-link.tsx'
import { PinSize } from '../components/pin-size.tsx'
import { Untrusted } from '../components/untrusted.tsx'
import { ageInCluster } from '../state/ages.ts'
import { usePeerNames } from '../state/peer-names.ts'
import { texts } from '../texts/index.ts'

interface Sizes {
  /** Adds a column of sizes. It is empty for the pins that are not listed here. */
  readonly sizes?: readonly SizedPin[] | undefined
}

/** Pins with their replicas, and the reason if some are missing. */
export function PinTable({ pins, sizes }: Sizes & { pins: readonly GlobalPinInfo[] }): JSX.Element {
  const t = texts.value
  const names = usePeerNames()
  const reasonOf = (pin: GlobalPinInfo): string => {
    const silent = silentPeersOf(pin).map((peer) => names.get(peer) || peer)
    return errorOf(pin) || (silent.length === 0 ? '' : t.pins.silent(silent))
  }
  return (
    <table class="wide pins" data-rows>
      <thead>
        <tr>
          <th>{t.pins.name}</th>
          <th>{t.pins.replicas}</th>
          {sizes && <th class="number">{t.size.title}</th>}
          <th>{t.pins.created}</th>
          <th>{t.pins.cid}</th>
        </tr>
      </thead>
      <tbody>
        {pins.map((pin) => (
          <PinRow key={cidToText(pin.cid)} pin={pin} reason={reasonOf(pin)} sizes={sizes} />
        ))}
      </tbody>
    </table>
  )
}

function PinRow({ pin, reason, sizes }: Sizes & { pin: GlobalPinInfo; reason: string }): JSX.Element {
  const t = texts.value.pins
  const sized = sizes?.find(({ cid }) => cid.equals(pin.cid))
  return (
    <tr>
      <td data-label={t.name}>
        <PinLink pin={pin} />
      </td>
      <td data-label={t.replicas}>
        <Replicas info={pin} />
        {reason !== '' && (
          <span class="note">
            {' '}
            <Untrusted text={reason} max={120} />
          </span>
        )}
      </td>
      {sizes && (
        <td data-label={texts.value.size.title} class="number">
          {sized && <PinSize pin={sized} />}
        </td>
      )}
      <td data-label={t.created}>{ageInCluster(pin.created.toMilliseconds())}</td>
      <td data-label={t.cid} class="cid">
        {cidToText(pin.cid)}
      </td>
    </tr>
  )
}
