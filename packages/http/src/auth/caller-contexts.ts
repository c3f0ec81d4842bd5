import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { isDeepStrictEqual } from 'node:util'
import type { Caller } from '@ipfs-cluster/core'

/** Returns the context of a caller for a request. */
export type CallerContexts<C> = (caller: Caller, request: IncomingMessage) => C

/** Caches the context of the last caller of each connection. */
export function callerContexts<C>(create: (caller: Caller) => C): CallerContexts<C> {
  const contexts = new WeakMap<Socket, { caller: Caller; context: C }>()
  return (caller, { socket }) => {
    const last = contexts.get(socket)
    if (last !== undefined && isDeepStrictEqual(last.caller, caller)) return last.context
    const context = create(caller)
    contexts.set(socket, { caller, context })
    return context
  }
}
