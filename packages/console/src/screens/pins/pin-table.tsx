import { cidToText, controlKey, POLICY_KEY } from '@ipfs-cluster/api'
import type { GlobalPinInfo, Pin, PinRequest, SizedPin } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { peerLabel } from '../../components/peer-name.tsx'
import { PinLink } from '../../components/pin-link.tsx'
import { PinSize } from '../../components/pin-size.tsx'
import { Replicas } from '../../components/replicas.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { plainText } from '../../logic/plain-text.ts'
import { errorOf, silentPeersOf } from '../../logic/replicas.ts'
import { settleAll } from '../../logic/settle-all.ts'
import { take } from '../../logic/take.ts'
import { ageInCluster } from '../../state/ages.ts'
import { can, client } from '../../state/api.ts'
import { usePeerNames } from '../../state/names.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { texts } from '../../texts/index.ts'
import type { PinSelection } from './bulk-actions.tsx'

interface PinTableProps {
  readonly pins: readonly GlobalPinInfo[]
  /** Adds a column of sizes. It is empty for the pins that are not listed here. */
  readonly sizes?: readonly SizedPin[] | undefined
  /** The user whose pins these are. @default looked up for each pin */
  readonly owner?: string
  /** Adds a checkbox to each row. */
  readonly selection?: PinSelection | undefined
}

/** Characters at each end of an abbreviated CID. */
const CID_END = 7

/** Pins with their health, and the reason if replicas are missing. */
export function PinTable({ pins, sizes, owner = '', selection }: PinTableProps): JSX.Element {
  const t = texts.value
  const names = usePeerNames()
  const requests = useRequests(pins)
  const hasOwners = owner !== '' || pins.some(isRequested)
  const hasPolicies = pins.some((pin) => policyOf(pin) !== '')
  const reasonOf = (pin: GlobalPinInfo): string => {
    const silent = silentPeersOf(pin).map((peer) => peerLabel(peer, names.get(peer)))
    return errorOf(pin) || (silent.length === 0 ? '' : t.pins.silent(silent))
  }
  return (
    <table class="wide pins" data-rows>
      <thead>
        <tr>
          {selection && (
            <th class="select">
              <input
                type="checkbox"
                aria-label={t.bulk.selectAll}
                checked={pins.every(selection.has)}
                onChange={({ currentTarget }) => selection.set(pins, currentTarget.checked)}
              />
            </th>
          )}
          <th>{t.pins.name}</th>
          <th>{t.pins.replicas}</th>
          {sizes && <th class="number">{t.size.title}</th>}
          {hasOwners && <th>{t.pins.owner}</th>}
          {hasPolicies && <th>{t.pins.policy}</th>}
          <th>{t.pins.created}</th>
          <th>{t.pins.cid}</th>
        </tr>
      </thead>
      <tbody>
        {pins.map((info) => {
          const cid = cidToText(info.cid)
          const requested = requests.get(cid) ?? []
          const pin = { ...info, name: info.name || (requested[0]?.name ?? '') }
          const sized = sizes?.find((each) => each.cid.equals(pin.cid))
          const reason = reasonOf(pin)
          return (
            <tr key={cid}>
              {selection && (
                <td class="select">
                  <input
                    type="checkbox"
                    aria-label={t.bulk.select(plainText(pin.name, 80) || cid)}
                    checked={selection.has(pin)}
                    onChange={({ currentTarget }) => selection.set([pin], currentTarget.checked)}
                  />
                </td>
              )}
              <td class="name">
                <PinLink pin={pin} />
              </td>
              <td data-label={t.pins.replicas}>
                <Replicas info={pin} />
                {reason !== '' && (
                  <span class="note">
                    {' '}
                    <Untrusted text={reason} max={120} />
                  </span>
                )}
              </td>
              {sizes && (
                <td data-label={t.size.title} class="number">
                  {sized && <PinSize pin={sized} />}
                </td>
              )}
              {hasOwners && <td data-label={t.pins.owner}>{plainText(owner || ownersOf(requested), 40) || null}</td>}
              {hasPolicies && (
                <td data-label={t.pins.policy}>
                  {policyOf(pin) !== '' && <span class="badge">{plainText(policyOf(pin), 30)}</span>}
                </td>
              )}
              <td data-label={t.pins.created}>{ageInCluster(pin.created.toMilliseconds())}</td>
              <td class="cid" title={cid}>{`${cid.slice(0, CID_END)}…${cid.slice(-CID_END)}`}</td>
            </tr>
          )
        })}
      </tbody>
    </table>
  )
}

type Labeled = Pick<Pin, 'cid' | 'metadata'>

/** Requests of users that are read for each pin. */
const MAX_REQUESTS = 5

/** The requests of users for those pins that exist only because of them, by CID. Empty until they are loaded. */
export function useRequests(pins: readonly Labeled[]): ReadonlyMap<string, readonly PinRequest[]> {
  const cids = can('cluster:read') ? pins.filter(isRequested).map(({ cid }) => cid) : []
  const load = async (signal: AbortSignal): Promise<Map<string, PinRequest[]>> => {
    const found = new Map<string, PinRequest[]>()
    await settleAll(cids, async (cid) =>
      found.set(cidToText(cid), await take(client.value.access.requests({ cid, signal }), MAX_REQUESTS))
    )
    return found
  }
  return useLoaded(load, [client.value, cids.map(cidToText).join()], { isRenewed: false }).value ?? new Map()
}

/** Omits the owner of the aliases that belong to the cluster. */
export function ownersOf(requests: readonly PinRequest[]): string {
  return [...new Set(requests.map(({ owner }) => owner))].filter((owner) => owner !== '_cluster').join(', ')
}

function isRequested({ metadata }: Labeled): boolean {
  return metadata?.[controlKey('isRequested')] === 'true'
}

function policyOf({ metadata }: Labeled): string {
  return metadata?.[POLICY_KEY] ?? ''
}
