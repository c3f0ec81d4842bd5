import { addParamsToQuery, defaultAddParams } from '@ipfs-cluster/api'
import type { AddParams } from '@ipfs-cluster/api'

/** Path and query of an add. Absent parameters have their defaults. */
export function addPath(params: Partial<AddParams>, route = '/add'): string {
  return `${route}?${addParamsToQuery({ ...defaultAddParams(), ...params })}`
}
