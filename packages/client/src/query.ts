import { encodeQuery } from '@ipfs-cluster/api'

/**
 * Encodes a query with its `?`. Only undefined values are omitted. An empty one is sent for the peer to refuse, since
 * omitting it would select everything.
 */
export function queryOf(values: Readonly<Record<string, string | number | boolean | undefined>>): string {
  const given = Object.entries(values).filter(([, value]) => value !== undefined)
  return given.length === 0 ? '' : `?${encodeQuery(given.map(([name, value]) => [name, String(value)]))}`
}
