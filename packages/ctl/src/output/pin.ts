import { AddedOutput, cidToText, compareText, Pin } from '@ipfs-cluster/api'
import type { PeerId, Time } from '@ipfs-cluster/api'
import { byId } from '../peer-names.ts'
import type { NameOf } from '../peer-names.ts'
import { oneLine } from './text/sanitize.ts'
import type { Printer, Table } from './printer.ts'

/** Prints a pin on one line. */
export const pinPrinter: Printer<Pin> = {
  text: pinText,
  json: Pin.toJSON,
  table: pinTable(byId, '\n')
}

/** Like {@link pinPrinter}, with the names of peers in tables. */
export function namedPinPrinter(nameOf: NameOf): Printer<Pin> {
  return { ...pinPrinter, table: pinTable(nameOf, ', ') }
}

function pinTable(nameOf: NameOf, separator: string): Table<Pin> {
  return {
    head: ['CID', 'NAME', 'TYPE', 'REPLICAS', 'ALLOCATIONS', 'EXPIRES', 'ADDED'],
    wideOnly: ['TYPE', 'EXPIRES', 'ADDED'],
    ids: ['CID'],
    rows: (pin) => [pinRow(pin, (peers) => peers.map(nameOf).sort(compareText).join(separator))]
  }
}

const addedTable: Table<AddedOutput> = {
  head: ['CID', 'NAME', 'SIZE'],
  rows: (added) => [[cidOf(added), added.name, String(added.size || added.bytes)]]
}

/** Prints an added object with its name. */
export const addedPrinter: Printer<AddedOutput> = {
  text: (added) => `added ${cidOf(added)} ${oneLine(added.name)}\n`,
  json: AddedOutput.toJSON,
  table: addedTable
}

/** Prints the CID of an added object; JSON has all members. */
export const quietAddedPrinter: Printer<AddedOutput> = {
  text: (added) => `${cidOf(added)}\n`,
  json: AddedOutput.toJSON,
  table: { head: ['CID'], rows: (added) => [[cidOf(added)]] }
}

function cidOf(added: AddedOutput): string {
  return added.cid === null ? '' : cidToText(added.cid)
}

function pinText(pin: Pin): string {
  const columns = [
    cidToText(pin.cid),
    oneLine(pin.name),
    typeOf(pin),
    placement(pin),
    depth(pin.maxDepth),
    `Metadata: ${Object.keys(pin.metadata ?? {}).length > 0 ? 'yes' : 'no'}`,
    `Exp: ${clock(pin.expireAt) ?? '∞'}`,
    `Added: ${clock(pin.timestamp) ?? 'unknown'}`
  ]
  return `${columns.join(' | ')}\n`
}

function pinRow(pin: Pin, listPeers: (peers: readonly PeerId[]) => string): string[] {
  const { replicationFactorMin: min, replicationFactorMax: max } = pin
  const isEverywhere = min === -1 && max === -1
  return [
    cidToText(pin.cid),
    pin.name,
    typeOf(pin),
    isEverywhere ? 'all' : `${min}-${max}`,
    isEverywhere ? '' : listPeers(pin.allocations ?? []),
    clock(pin.expireAt) ?? '',
    clock(pin.timestamp) ?? ''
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
  return time.isZero ? undefined : time.toString().slice(0, 19).replace('T', ' ')
}
