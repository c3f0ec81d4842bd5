import { StartError } from '../errors.ts'

/** Content paths or signed IPNS records, by domain or IPNS name. */
export type StaticNames = Readonly<Record<string, string | Uint8Array>>

/**
 * Parses the value of Kubo's `IPFS_NS_MAP`, such as `a.example:/ipfs/CID,b.example:/ipns/a.example`.
 *
 * @returns undefined if it is empty
 * @throws StartError if an entry is malformed
 */
export function parseNameMap(text = ''): StaticNames | undefined {
  if (text.trim() === '') return undefined
  const entries = text.split(',').map((entry): [string, string] => {
    const [, name, path] = /^([^:]+):(\/ip[fn]s\/.+)$/.exec(entry.trim()) ?? []
    if (name !== undefined && path !== undefined) return [name, path]
    throw new StartError(`IPFS_NS_MAP: ${JSON.stringify(entry)} is not an entry such as example.org:/ipfs/CID`)
  })
  return Object.fromEntries(entries)
}
