import { messageOf } from '@ipfs-cluster/runtime'
import type { EventSource, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import pLimit from 'p-limit'
import { pinKey } from '../../state/codec/index.ts'
import type { ClusterEvents } from '../../members/events.ts'
import { requestKey, REQUESTS } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import type { OwnedPin } from './interface.ts'
import type { OwnedState } from './owned-state.ts'

/** The maximum number of events that wait for the lookup of their request. Further events are dropped. */
const MAX_PENDING = 10_000

type Subscriptions = { [Name in keyof ClusterEvents]?: (listener: (event: ClusterEvents[Name]) => void) => () => void }

/** The events of one user: changes of their requests, and status changes of their content. Other events never occur. */
export function ownedEvents(
  { events, records, log }: { events: EventSource<ClusterEvents>; records: Records; log: Logger },
  owner: string,
  state: OwnedState
): EventSource<ClusterEvents> {
  const inOrder = pLimit(1)
  const lookUp = (cid: CID, emit: (owned: OwnedPin | undefined) => void): void => {
    if (inOrder.pendingCount >= MAX_PENDING) return
    inOrder(async () => emit(await state.find(pinKey(cid)))).catch((err: unknown) => log.debug(messageOf(err)))
  }
  const prefix = REQUESTS.prefix + requestKey({ owner, id: '' })
  const onRequest = (emit: (cid: CID, owned: OwnedPin | undefined) => void): (() => void) =>
    records.events.on('change', ({ key, before, after }) => {
      const cid = key.startsWith(prefix) ? REQUESTS.decode(key, after ?? before)?.cid : undefined
      if (cid !== undefined) lookUp(cid, (owned) => emit(cid, owned))
    })
  const ifOwned =
    <Name extends 'pin:status' | 'erasure:critical' | 'erasure:healthy'>(name: Name) =>
    (listener: (event: ClusterEvents[Name]) => void) =>
      events.on(name, (event) => lookUp(event.cid, (owned) => owned?.request.failure === '' && listener(event)))
  const onResult = (type: 'pin:complete' | 'pin:failed') => (listener: (event: ClusterEvents[typeof type]) => void) =>
    events.on('request:result', (result) => result.owner === owner && result.type === type && listener(result.event))
  const subscriptions: Subscriptions = {
    'pin:put': (listener) => onRequest((_cid, owned) => owned !== undefined && listener({ pin: owned.pin })),
    'pin:delete': (listener) => onRequest((cid, owned) => owned === undefined && listener({ cid })),
    'alias:changed': (listener) =>
      events.on('alias:changed', (event) => event.name.startsWith(`${owner}:`) && listener(event)),
    'pin:status': ifOwned('pin:status'),
    'pin:complete': onResult('pin:complete'),
    'pin:failed': onResult('pin:failed'),
    'erasure:critical': ifOwned('erasure:critical'),
    'erasure:healthy': ifOwned('erasure:healthy')
  }
  return { on: (name, listener) => subscriptions[name]?.(listener) ?? (() => {}) }
}
