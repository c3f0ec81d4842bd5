import { ACTIONS, ClusterError, MAX_QUERIED_BLOCKS } from '@ipfs-cluster/api'
import type { AddParams, MissingBlocks } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { Gate } from '../../access/admission/gate.ts'
import type { QueryOptions } from '../../operations/add/holders.ts'
import { fullName } from '../../operations/aliases/index.ts'
import type { Cluster } from '../interface.ts'
import type { UseCases } from '../use-cases.ts'
import { accessedAlias } from './aliases-view.ts'
import { prepareUpload, reuseFor } from './uploads.ts'

/**
 * Builds `missingBlocks` for one caller: the query that finds the blocks which an incremental upload must include. It
 * reveals no more than pinning and reading the CIDs would, but is cheap enough to guess the content of a small file. It
 * is therefore audited, and rate-limited for the role `user`. A caller who cannot read content may omit only the blocks
 * that `reuseFor` allows. All others are reported as missing, even if they are stored.
 *
 * @param place - returns the parameters with which an upload of that caller is allocated
 */
export function missingBlocks(
  useCases: UseCases,
  gate: Gate,
  place?: (params: AddParams) => Promise<AddParams>
): Cluster['missingBlocks'] {
  const { holders, adder, aliasTable, consensus, rates } = useCases

  async function query(cids: readonly CID[], params: AddParams, options: QueryOptions): Promise<MissingBlocks> {
    if (params.holders !== undefined) return holders.query(cids, params.holders, options)
    if (params.alias === undefined)
      return adder.selectHolders(cids, (await place?.(params)) ?? params, {
        ...options,
        isRequested: place !== undefined
      })
    const { alias, placed } = await prepareUpload(useCases, gate, params.alias, params, options)
    const { intended } = aliasTable.history(fullName(alias))
    const previousPin = intended && (await consensus.state.get(intended.cid, options))
    const previous = previousPin?.allocations ?? undefined
    return adder.selectHolders(cids, placed, { ...options, previous, isRequested: true })
  }

  async function queryAllowed(cids: readonly CID[], params: AddParams, options: QueryOptions): Promise<MissingBlocks> {
    if (params.alias === undefined) return query(cids, params, options)
    gate.authorize(ACTIONS['set-alias'], 'add')
    const reuse = await reuseFor(useCases, gate, accessedAlias(aliasTable, gate, params.alias.name, 'write'), options)
    if (reuse === undefined) return query(cids, params, options)
    const allowed = [...cids.entries()].filter(([, cid]) => reuse.allows(cid))
    const allowedCids = allowed.map(([, cid]) => cid)
    const result = await query(allowedCids, params, options)
    const missing = new Set(result.missing)
    const stored = new Set(allowed.filter((_, i) => !missing.has(i)).map(([position]) => position))
    return { ...result, missing: [...cids.keys()].filter((position) => !stored.has(position)) }
  }

  return async (cids, params, options = {}) => {
    if (cids.length > MAX_QUERIED_BLOCKS)
      throw new ClusterError('ERR_BAD_REQUEST', `too many CIDs. Send at most ${MAX_QUERIED_BLOCKS} in each request`)
    await gate.admit({ kind: 'add', params: { ...params, format: 'blocks' } }, options)
    const { role, user = '' } = gate.caller
    if (role === 'user') await rates.consume('blocks', user, cids.length, options)
    const result = await queryAllowed(cids, params, options)
    // Without CIDs, the request only keeps an upload alive, or selects its peers, so it is not audited.
    if (cids.length > 0)
      gate.audit({
        operation: 'query-blocks',
        target: `${cids.length} blocks, ${result.missing.length} missing`,
        status: 200
      })
    return result
  }
}
