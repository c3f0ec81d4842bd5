import type { Datastore } from '@ipfs-cluster/datastore'

const WRITES = new Set<string | symbol>(['put', 'delete', 'batch', 'deleteRange'])

/** A view of a datastore whose process ends after a number of writes. */
export function killedAfter(writes: number, datastore: Datastore): Datastore {
  let left = writes
  return new Proxy(datastore, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name)
      if (typeof member !== 'function') return member
      return (...args: unknown[]): unknown =>
        WRITES.has(name) && left-- <= 0 ? Promise.reject(new Error('killed')) : member.apply(target, args)
    }
  })
}
