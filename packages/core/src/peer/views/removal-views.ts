import type { CID } from 'multiformats/cid'
import type { Gate } from '../../access/admission/gate.ts'
import type { UnpinCidOptions } from '../../operations/pin/interface.ts'
import type { ClusterTrash } from '../interface.ts'
import type { UseCases } from '../use-cases.ts'

/** Admits an unpin. A dry run is not audited, because it changes nothing. */
export async function callUnpin<T>(
  gate: Gate,
  cid: CID,
  options: UnpinCidOptions | undefined,
  action: () => Promise<T>
): Promise<T> {
  if (options?.force === true) gate.authorize('cluster:write', 'unpin')
  if (options?.dryRun !== true) return gate.call({ kind: 'unpin', cid }, options, action)
  await gate.admit({ kind: 'unpin', cid }, options)
  return action()
}

/** The trash as one caller sees it. */
export function trashView(
  { trash, trashPeers, localTrash }: UseCases,
  { caller, call, authorize }: Gate
): ClusterTrash {
  const user = caller.role === 'user' ? (caller.user ?? '') : undefined
  return {
    async *list({ signal, onSilent } = {}) {
      authorize('pins:read', 'list-trash')
      yield* trash.list({ signal, user, onSilent })
    },
    restore: (cid, { signal } = {}) =>
      call({ kind: 'restore', cid }, { signal }, () => trash.restore(cid, { signal, user })),
    empty: (cid, options) => call({ kind: 'empty-trash', cid }, options, () => trash.empty(cid, options)),
    async *untracked(options) {
      authorize('cluster:read', 'list-untracked')
      yield* trashPeers.untracked(options)
    },
    async evict(bytes, options) {
      authorize('cluster:write', 'empty-trash')
      return localTrash.evict(bytes, options)
    }
  }
}
