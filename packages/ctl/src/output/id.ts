import { compareText, Id, Version } from '@ipfs-cluster/api'
import { oneLine } from './text/sanitize.ts'
import type { Printer } from './printer.ts'

export const idPrinter: Printer<Id> = {
  text: idText,
  json: Id.toJSON,
  table: {
    head: ['NAME', 'PEER', 'VERSION', 'SEES', 'ADDRESSES', 'IPFS'],
    wideOnly: ['ADDRESSES'],
    ids: ['PEER', 'IPFS'],
    rows: (id) => [[id.peername, id.id, id.version, ...connectionsOf(id)]]
  }
}

export const versionPrinter: Printer<Version> = {
  text: ({ version }) => `${version}\n`,
  json: Version.toJSON,
  table: { head: ['VERSION'], rows: ({ version }) => [[version]] }
}

function idText(id: Id): string {
  if (id.error !== '') return `${id.id} | ERROR: ${id.error}\n`
  return (
    `${id.id} | ${oneLine(id.peername)} | Sees ${others(id)} other peers\n` +
    `  > Addresses:\n${addresses(id.addresses)}${ipfsText(id.ipfs)}`
  )
}

/** Table cells for the number of connected peers, the addresses and the IPFS node. */
export function connectionsOf(id: Id): string[] {
  return [
    id.clusterPeers === null ? '' : String(others(id)),
    sorted(id.addresses).join('\n'),
    errorOf(id) || id.ipfs.id
  ]
}

function others(id: Id): number {
  return (id.clusterPeers?.length ?? 0) - 1
}

function errorOf({ error, ipfs }: Id): string {
  const failure = error || ipfs.error
  return failure === '' ? '' : `ERROR: ${failure}`
}

function ipfsText(ipfs: Id['ipfs']): string {
  if (ipfs.error !== '') return `  > IPFS ERROR: ${ipfs.error}\n`
  return `  > IPFS: ${ipfs.id}\n${addresses(ipfs.addresses)}`
}

function addresses(list: readonly string[] | null): string {
  return sorted(list)
    .map((address) => `    - ${address}\n`)
    .join('')
}

function sorted(list: readonly string[] | null): string[] {
  return [...(list ?? [])].sort(compareText)
}
