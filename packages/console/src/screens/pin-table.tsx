import type { JSX } from 'preact'
import { cidToText } from '@ipfs-cluster/api'
import type { GlobalPinInfo } from '@ipfs-cluster/api'
import { errorOf, silentPeersOf } from '../logic/replicas.ts'
import { Replicas } from '../components/replicas.tsx'
import { PinLink } from '../components/pin-link.tsx'
import { Untrusted } from '../components/untrusted.tsx'
import { ageInCluster } from '../state/ages.ts'
import { usePeerNames } from '../state/peer-names.ts'
import { texts } from '../texts/index.ts'

/** Pins with their replicas, and the reason if some are missing. */
export function PinTable({ pins }: { pins: readonly GlobalPinInfo[] }): JSX.Element {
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
          <th>{t.pins.created}</th>
          <th>{t.pins.cid}</th>
        </tr>
      </thead>
      <tbody>
        {pins.map((pin) => (
          <PinRow key={cidToText(pin.cid)} pin={pin} reason={reasonOf(pin)} />
        ))}
      </tbody>
    </table>
  )
}

function PinRow({ pin, reason }: { pin: GlobalPinInfo; reason: string }): JSX.Element {
  const t = texts.value.pins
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
      <td data-label={t.created}>{ageInCluster(pin.created.toMilliseconds())}</td>
      <td data-label={t.cid} class="cid">
        {cidToText(pin.cid)}
      </td>
    </tr>
  )
}
