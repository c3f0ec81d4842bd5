import { cidToText, controlKey, displayName, ownerLabels, POLICY_KEY } from '@ipfs-cluster/api'
import type { GlobalPinInfo, Pin, SizedPin } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { Identifier } from '../../components/identifier.tsx'
import { SelectBox } from '../../components/layout.tsx'
import { peerLabel } from '../../components/peer-name.tsx'
import { PinLink } from '../../components/pin-link.tsx'
import { PinSize } from '../../components/pin-size.tsx'
import { Replicas } from '../../components/replicas.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { plainText } from '../../logic/plain-text.ts'
import { errorOf, replicasOf, silentPeersOf } from '../../logic/replicas.ts'
import { settleAll } from '../../logic/settle-all.ts'
import { ageInCluster, timeUntil } from '../../state/ages.ts'
import { can, client } from '../../state/api.ts'
import { usePeerNames } from '../../state/names.ts'
import type { Selection } from '../../state/selection.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { useVersions } from '../../state/versions.ts'
import type { SelectedPin } from './bulk-actions.tsx'

interface PinTableProps {
  readonly pins: readonly GlobalPinInfo[]
  /** Adds columns for size, expiry and owners. Their cells are empty for pins that this list omits. */
  readonly sizes?: readonly SizedPin[] | undefined
  /** The user who owns all of the pins. By default, the owners are looked up for each pin. */
  readonly owner?: string
  /** Adds a checkbox to each row. */
  readonly selection?: Selection<SelectedPin> | undefined
}

/** Pins with their health, and the reason if replicas are missing. */
export function PinTable({ pins, sizes, owner = '', selection }: PinTableProps): JSX.Element {
  const names = usePeerNames()
  const peerRoles = useLoaded((signal) => client.value.peerRoles({ signal }), [client.value]).value
  const requested = useRequestedPins(sizes === undefined ? pins : [])
  // The pins that a user lists lack the `isRequested` flag, so they are not filtered.
  const versionsOf = useVersions(can('cluster:read') ? pins.filter(isRequested) : pins)
  const details = sizes ?? requested
  const hasOwners = owner !== '' || pins.some(isRequested) || details.some(({ owners }) => owners !== undefined)
  const hasPolicies = pins.some((pin) => policyOf(pin) !== '')
  const reasonOf = (pin: GlobalPinInfo): string => {
    const silent = silentPeersOf(pin).map((peer) => peerLabel(peer, names.get(peer)))
    return (
      errorOf(pin) ||
      replicasOf({ ...pin, peerRoles }).find(({ note }) => note !== undefined)?.note ||
      (silent.length === 0 ? '' : `${silent.join(', ')} ${silent.length === 1 ? 'is' : 'are'} unreachable`)
    )
  }
  return (
    <table class="wide pins" data-rows>
      <thead>
        <tr>
          {selection && (
            <th class="select">
              <SelectBox selection={selection} rows={pins} label="all pins on this page" />
            </th>
          )}
          <th>Name</th>
          <th>Replicas</th>
          {sizes && <th class="number">Size</th>}
          {hasOwners && <th>Owner</th>}
          {hasPolicies && <th>Policy</th>}
          <th>Changed</th>
          {sizes && <th>Expires</th>}
          <th>CID</th>
        </tr>
      </thead>
      <tbody>
        {pins.map((info) => {
          const cid = cidToText(info.cid)
          const sized = details.find((each) => each.cid.equals(info.cid))
          const pin = { ...info, owners: sized?.owners, name: displayName({ name: info.name, owners: sized?.owners }) }
          const reason = reasonOf(pin)
          return (
            <tr key={cid}>
              {selection && (
                <td class="select">
                  <SelectBox selection={selection} rows={[pin]} label={pin.name || cid} />
                </td>
              )}
              <td class="name">
                <PinLink pin={pin} versions={versionsOf(pin.cid)} />
              </td>
              <td data-label="Replicas">
                <Replicas info={{ ...pin, peerRoles }} />
                {reason !== '' && (
                  <span class="note">
                    {' '}
                    <Untrusted text={reason} max={120} />
                  </span>
                )}
              </td>
              {sizes && (
                <td data-label="Size" class="number">
                  {sized && <PinSize pin={sized} />}
                </td>
              )}
              {hasOwners && <td data-label="Owner">{plainText(owner || ownerLabels(sized?.owners), 40) || null}</td>}
              {hasPolicies && (
                <td data-label="Policy">
                  {policyOf(pin) !== '' && <span class="badge">{plainText(policyOf(pin), 30)}</span>}
                </td>
              )}
              <td data-label="Changed">{ageInCluster(pin.created.toMilliseconds())}</td>
              {sizes && (
                <td data-label="Expires">
                  {sized &&
                    (sized.expireAt.isZero ? (
                      <span class="muted">never</span>
                    ) : (
                      timeUntil(sized.expireAt.toMilliseconds())
                    ))}
                </td>
              )}
              <td>
                <Identifier text={cid} isShort />
              </td>
            </tr>
          )
        })}
      </tbody>
    </table>
  )
}

type Labeled = Pick<Pin, 'cid' | 'metadata'>

/** Loads the owners of the pins that only users and aliases keep. Empty until they are loaded. */
function useRequestedPins(pins: readonly Labeled[]): readonly SizedPin[] {
  const cids = can('cluster:read') ? pins.filter(isRequested).map(({ cid }) => cid) : []
  const load = async (signal: AbortSignal): Promise<SizedPin[]> => {
    const found: SizedPin[] = []
    await settleAll(cids, async (cid) => found.push(await client.value.allocation(cid, { owners: true, signal })))
    return found
  }
  return useLoaded(load, [client.value, cids.map(cidToText).join()]).value ?? []
}

function isRequested({ metadata }: Labeled): boolean {
  return metadata?.[controlKey('isRequested')] === 'true'
}

function policyOf({ metadata }: Labeled): string {
  return metadata?.[POLICY_KEY] ?? ''
}
