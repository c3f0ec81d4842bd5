import { AliasEvent, CheckEvent } from '@ipfs-cluster/api'
import type { StateChange } from './last-states.ts'
import { createMessage } from './message.ts'

/**
 * Compares an alias with its last published version.
 *
 * @param isHistory - true records the version without a message
 */
export function aliasChange(event: AliasEvent, previous: string | undefined, isHistory: boolean): StateChange[] {
  const { name, version } = event
  if (version === previous) return []
  // Peers can skip versions, so the ID includes the previous version only where it could otherwise repeat.
  const isFallback = version === undefined || Number.parseInt(version, 10) < Number.parseInt(previous ?? '0', 10)
  const identity = [name, version ?? '', isFallback ? (previous ?? '') : '']
  const message = isHistory ? undefined : createMessage('alias:changed', identity, AliasEvent.toJSON(event))
  return [{ name, state: version, message }]
}

/**
 * Compares a health check with its last published state.
 *
 * @param isOurs - false if another peer reports this check. A peer still reports the end of a problem that it has
 *   reported.
 */
export function checkChange(event: CheckEvent, isOurs: boolean): StateChange[] {
  const { peer, name, state, previous, since } = event
  if (state === previous || (previous === 'ok' && !isOurs)) return []
  const identity = [peer, name, state, since.toMilliseconds()]
  return [{ name, state, message: createMessage('check:changed', identity, CheckEvent.toJSON(event)) }]
}
