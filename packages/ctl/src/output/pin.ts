import {
  AddedOutput,
  cidToText,
  clientMetadata,
  compareText,
  displayName,
  escapeControls,
  ownerLabel,
  Pin,
  SizedPin
} from '@ipfs-cluster/api'
import type { PinOwner, Time } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { byId } from '../peer-names.ts'
import type { NameOf } from '../peer-names.ts'
import { peerList } from './peer-list.ts'
import type { Cell, Columns, FullPrinter, Printer } from './printer.ts'
import { shortTime, sizeOf } from './text/humanize.ts'

/** Names come last, where they can be of any length without moving a column. */
const PIN_COLUMNS: Columns = {
  CID: 'id',
  TYPE: 'wide',
  CHANGED: 'wide',
  EXPIRES: 'wide',
  DESIRED: 'optional',
  PEERS: 'text',
  NAME: 'text'
}
const SIZED_COLUMNS: Columns = { CID: 'id', SIZE: 'optional', ...PIN_COLUMNS, OWNERS: 'note' }
const ADDED_COLUMNS: Columns = { CID: 'id', SIZE: 'optional', NAME: 'text' }

/**
 * Prints a pin on one line.
 *
 * @param nameOf - name of a peer in tables
 */
export function pinPrinter(nameOf: NameOf = byId): FullPrinter<Pin> {
  return { text: pinText, json: Pin.toJSON, view: (pin) => [{ columns: PIN_COLUMNS, rows: [pinRow(pin, nameOf)] }] }
}

/** Like {@link pinPrinter}, with the size and the owners of the pin. */
export function sizedPinPrinter(nameOf: NameOf): FullPrinter<SizedPin> {
  const sizeText = ({ size }: SizedPin): string => (size === undefined ? 'unknown' : sizeOf(size))
  return {
    text: (pin) => `${pinText(pin).trimEnd()} | Size: ${sizeText(pin)}\n`,
    json: SizedPin.toJSON,
    view(pin) {
      const name = displayName(pin)
      const row = pinRow({ ...pin, name }, nameOf).toSpliced(1, 0, sizeText(pin))
      return [{ columns: SIZED_COLUMNS, rows: [[...row, ownersText(pin.owners ?? [], name)]] }]
    }
  }
}

/** Names a pin in a message by its CID or path, and by its name if it has one. The result needs escaping. */
export function pinLabel({ cid, name }: { cid: CID | string; name: string }): string {
  const text = typeof cid === 'string' ? cid : cidToText(cid)
  return name === '' ? text : `${text} (${name})`
}

/** Lists the owners of a pin, each with the name that it gave the pin if that differs from the name in the row. */
function ownersText(owners: readonly PinOwner[], shown: string): string {
  const labels = owners.map(
    (owner) => ownerLabel(owner) + (['', shown].includes(owner.name) ? '' : ` ("${owner.name}")`)
  )
  return labels.length === 0 ? '' : `owned by ${[...new Set(labels)].join(', ')}`
}

/** Prints an added object with its name. */
export const addedPrinter: Printer<AddedOutput> = {
  text: (added) => `added ${cidOf(added)} ${escapeControls(added.name)}\n`,
  json: AddedOutput.toJSON,
  view: (added) => [{ columns: ADDED_COLUMNS, rows: [[cidOf(added), sizeOf(added.size || added.bytes), added.name]] }]
}

/** Prints the CID of an added object; JSON includes all fields. */
export const quietAddedPrinter: Printer<AddedOutput> = {
  text: (added) => `${cidOf(added)}\n`,
  json: AddedOutput.toJSON
}

function cidOf(added: AddedOutput): string {
  return added.cid === null ? '' : cidToText(added.cid)
}

function pinText(pin: Pin): string {
  const metadata = Object.keys(clientMetadata(pin.metadata) ?? {}).length > 0 ? 'yes' : 'no'
  return (
    `${cidToText(pin.cid)} | ${escapeControls(pin.name)} | ${typeOf(pin)} | ${placement(pin)} | ${depth(pin.maxDepth)}` +
    ` | Metadata: ${metadata} | Exp: ${clock(pin.expireAt) ?? '∞'} | Added: ${clock(pin.timestamp) ?? 'unknown'}\n`
  )
}

function pinRow(pin: Pin, nameOf: NameOf): Cell[] {
  const { replicationFactorMin: min, replicationFactorMax: max } = pin
  const replicas = min === max ? min : `${min}-${max}`
  return [
    cidToText(pin.cid),
    typeOf(pin).toLowerCase(),
    shortTime(pin.timestamp),
    shortTime(pin.expireAt),
    ...(replicas === -1 ? ['all', 'all'] : [replicas, peerList((pin.allocations ?? []).map(nameOf))]),
    pin.name
  ]
}

function typeOf(pin: Pin): string {
  return pin.type.toUpperCase() + (pin.mode === 'direct' ? '-DIRECT' : '')
}

function placement(pin: Pin): string {
  const { replicationFactorMin: min, replicationFactorMax: max } = pin
  if (min === -1 && max === -1) return 'Repl. Factor: -1 | Allocations: [everywhere]'
  const peers = [...(pin.allocations ?? [])].sort(compareText)
  return `Repl. Factor: ${min}--${max} | Allocations: [${peers.join(' ')}]`
}

function depth(maxDepth: number): string {
  if (maxDepth === 0) return 'Direct'
  return maxDepth === -1 ? 'Recursive' : `Recursive-${maxDepth}`
}

/** Date and time in the time zone of the peer; undefined for a zero time. */
function clock(time: Time): string | undefined {
  if (time.isZero) return undefined
  const text = time.toString()
  return `${text.slice(0, 10)} ${text.slice(11, 19)}`
}
