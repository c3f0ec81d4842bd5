import { compareText, escapeControls, Id, plainReason, Version } from '@ipfs-cluster/api'
import type { Details, FullPrinter, Printer } from './printer.ts'

export const idPrinter: FullPrinter<Id> = {
  text: idText,
  json: Id.toJSON,
  view: (id) => [{ details: [[['Name:'], id.peername], [['ID:'], id.id], ...idDetails(id)] }]
}

export const versionPrinter: Printer<Version> = {
  text: ({ version }) => `${escapeControls(version)}\n`,
  json: Version.toJSON
}

function idText(id: Id): string {
  if (id.error !== '') return `${id.id} | ERROR: ${escapeControls(id.error)}\n`
  return (
    `${id.id} | ${escapeControls(id.peername)} | Sees ${others(id)} other peers\n` +
    `  > Addresses:\n${addresses(id.addresses)}${ipfsText(id.ipfs)}`
  )
}

/** Version, connections and IPFS node of a peer. */
export function idDetails(id: Id): Details['details'] {
  return [
    [['Error:'], id.error],
    [['Version:'], id.version],
    [['Other peers:'], others(id) < 0 ? '' : String(others(id))],
    [['Addresses:'], ...sorted(id.addresses)],
    [['IPFS ID:'], id.ipfs.id],
    [['IPFS error:'], plainReason(id.ipfs.error)],
    [['IPFS addresses:'], ...sorted(id.ipfs.addresses)]
  ]
}

function others(id: Id): number {
  return (id.clusterPeers?.length ?? 0) - 1
}

function ipfsText(ipfs: Id['ipfs']): string {
  if (ipfs.error !== '') return `  > IPFS ERROR: ${escapeControls(ipfs.error)}\n`
  return `  > IPFS: ${ipfs.id}\n${addresses(ipfs.addresses)}`
}

function addresses(list: readonly string[] | null): string {
  return sorted(list)
    .map((address) => `    - ${escapeControls(address)}\n`)
    .join('')
}

function sorted(list: readonly string[] | null): string[] {
  return [...(list ?? [])].sort(compareText)
}
