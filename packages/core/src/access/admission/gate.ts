import { ACTIONS, cidToText, ClusterError, missingPermission } from '@ipfs-cluster/api'
import type { Permission } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { AdmissionCheck, AuditEvent, AuditLog, Caller, Change } from './index.ts'

/** The admission control of a peer. */
export interface Admission {
  readonly checks: readonly AdmissionCheck[]
  readonly audit?: AuditLog | undefined
}

/** Admits and audits the changes of one caller. */
export interface Gate {
  readonly caller: Caller
  /** Checks that a change is allowed. Writes to the audit log only if the change is refused. */
  readonly admit: (change: Change, options?: AbortOptions) => Promise<void>
  /** Runs an action once its change is admitted, and audits the outcome. `targetOf` finds the target in the result. */
  readonly call: <T>(
    change: Change,
    options: AbortOptions | undefined,
    action: () => Promise<T> | T,
    targetOf?: (result: T) => string
  ) => Promise<T>
  /** Like `call`. `targetOf` finds the target of the change in the last pin. */
  readonly stream: <T>(
    change: Change,
    options: AbortOptions | undefined,
    action: () => AsyncIterable<T>,
    targetOf?: (last: T) => string | undefined
  ) => AsyncIterable<T>
  /** @throws ClusterError `ERR_FORBIDDEN` if the caller lacks the permission */
  readonly authorize: (permission: Permission, operation: string) => void
  readonly audit: (event: AuditEvent) => void
}

/** Returns the reason why a caller lacks a permission, or undefined if the caller has it. */
export function refusalOf({ role = 'admin', token }: Caller, permission: Permission): string | undefined {
  return missingPermission(role, token?.scope ?? 'full', permission)
}

export function gateFor({ checks, audit: log }: Admission, caller: Caller): Gate {
  const audit: Gate['audit'] = (event) => log?.(event, caller)
  const report = (change: Change, failure?: { error: unknown }, target?: string): void =>
    log?.(
      {
        operation: change.kind,
        target: target ?? targetOf(change),
        ...('settings' in change && { settings: change.settings }),
        ...outcomeOf(failure)
      },
      caller
    )
  const admit: Gate['admit'] = async (change, { signal } = {}) => {
    try {
      // An upload that omits blocks reveals whether the cluster stores them. For an upload to an alias,
      // `ReusableBlocks` limits this leak.
      const isIncremental =
        change.kind === 'add' && change.params.format === 'blocks' && change.params.alias === undefined
      const refusal =
        refusalOf(caller, permissionFor(change, caller)) ??
        (isIncremental ? refusalOf(caller, 'content:read') : undefined)
      if (refusal !== undefined) throw new ClusterError('ERR_FORBIDDEN', refusal)
      for (const check of checks) await check(change, caller, { signal })
    } catch (error) {
      report(change, { error })
      throw error
    }
  }
  return {
    caller,
    admit,
    audit,
    async call(change, options, action, targetOfResult) {
      await admit(change, options)
      try {
        const result = await action()
        report(change, undefined, targetOfResult?.(result))
        return result
      } catch (error) {
        report(change, { error })
        throw error
      }
    },
    async *stream(change, options, action, targetOfLast) {
      await admit(change, options)
      let failure: { error: unknown } | undefined = { error: 'the client ended the request' }
      let last
      try {
        for await (last of action()) yield last
        failure = undefined
      } catch (error) {
        failure = { error }
        throw error
      } finally {
        report(change, failure, last === undefined ? undefined : targetOfLast?.(last))
      }
    },
    authorize(permission, operation) {
      const error = refusalOf(caller, permission)
      if (error === undefined) return
      audit({ operation, status: 403, error })
      throw new ClusterError('ERR_FORBIDDEN', error)
    }
  }
}

function permissionFor(change: Change, { token }: Caller): Permission {
  // The pin of an alias version or of an upload only completes that action, and needs the same permission.
  if (change.kind === 'pin' && change.alias !== undefined) return ACTIONS['set-alias']
  if (change.kind === 'pin' && change.isAdded === true) return ACTIONS.add
  // Every token can log out.
  if (change.kind === 'revoke-token' && change.token === token?.id) return 'identity'
  const permission = ACTIONS[change.kind]
  return permission === 'account:write' && 'user' in change && change.user !== token?.user ? 'admin:write' : permission
}

function targetOf(change: Change): string | undefined {
  if ('cid' in change && change.cid !== undefined) return cidToText(change.cid)
  if ('peer' in change) return change.peer
  if ('member' in change) return `${change.alias}/${change.member}`
  if ('alias' in change) return change.alias
  if ('policy' in change) return change.policy
  if ('user' in change) return change.user
  if ('webhook' in change) return change.webhook
  return 'token' in change ? change.token : undefined
}

function outcomeOf(failure: { error: unknown } | undefined): Pick<AuditEvent, 'status' | 'error'> {
  if (failure === undefined) return { status: 200 }
  const { error } = failure
  return { status: error instanceof ClusterError ? error.status : 500, error: messageOf(error) }
}
