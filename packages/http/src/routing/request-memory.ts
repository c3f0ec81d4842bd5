/**
 * The memory budgets of the three APIs. Each request is charged a base cost before it starts, and waits if its caller
 * has too many running requests. Uploads and downloads are also charged for the memory that depends on their content.
 */
import type { ClusterError } from '@ipfs-cluster/api'
import type { Caller } from '@ipfs-cluster/core'
import { memoryBudget, responseAccount, shareOfHeap } from '@ipfs-cluster/runtime'
import type { Budget } from '@ipfs-cluster/runtime'
import { isLingering } from '../reply/linger.ts'
import type { Exchange } from './exchange.ts'
import type { RouteDoc } from './route.ts'

const MIB = 2 ** 20

/** Base costs in bytes. A bulk request holds the buffers of an upload or a download, or a batch of a listing. */
const COSTS = { small: MIB / 2, bulk: 4 * MIB }

/** Milliseconds for an aborted request to report the cause, before its connection is closed. */
const ABORT_GRACE = 3000

/** Tenants, which are the roles `user` and `viewer`, cannot take the memory of operators. */
export type MemoryBudgets = Readonly<Record<'tenants' | 'operators', Budget>>

/** The budgets that all APIs of this process share. */
export const processBudgets: MemoryBudgets = {
  tenants: memoryBudget(Math.min(512 * MIB, shareOfHeap(1 / 3)), Math.min(128 * MIB, shareOfHeap(1 / 6))),
  operators: memoryBudget(shareOfHeap(1 / 2))
}

/**
 * Sets `request.memory`, and waits until the caller has memory for the request.
 *
 * @throws ClusterError `ERR_RATE_LIMIT` if the requests of the caller take too much memory, `ERR_OVERLOADED` if all
 *   requests together take too much memory
 */
export function admitRequest(
  budgets: MemoryBudgets,
  exchange: Exchange,
  { role, user = '' }: Caller,
  { isBulk = false }: Pick<RouteDoc, 'isBulk'>
): Promise<void> | undefined {
  const { request, response } = exchange
  const isTenant = role === 'user' || role === 'viewer'
  // As in the Go release, operators can make any number of small requests.
  if (!isTenant && !isBulk) return undefined
  const budget = isTenant ? budgets.tenants : budgets.operators
  const account = responseAccount(budget, user, response, (reason) => abortRequest(exchange, reason))
  request.memory = account
  // Bulk requests leave half of the budget for their own growth, and for small requests.
  return account.admit(isBulk ? COSTS.bulk : COSTS.small, { signal: request.signal, share: isBulk ? 1 / 2 : 1 })
}

/**
 * Aborts a request, so that its response reports the cause. Closes the connection after a grace period, because a
 * handler that waits for the client does not notice the abort.
 */
export function abortRequest({ request, response }: Exchange, reason: ClusterError): void {
  const grace: NodeJS.Timeout = setTimeout(
    () => (isLingering(request.raw) ? grace.refresh() : response.destroy()),
    ABORT_GRACE
  )
  grace.unref()
  response.once('close', () => clearTimeout(grace))
  request.abort(reason)
}
