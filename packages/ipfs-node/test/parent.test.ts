import { EventEmitter } from 'node:events'
import { WorkerRegistry } from '@ipfs-cluster/runtime'
import { describe, expect, it, jest } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { Channel } from '../src/channel.ts'
import type { Handlers, NodeCalls, PeerCalls, Port } from '../src/channel.ts'
import { Parent } from '../src/parent.ts'

const cid = CID.parse('bafkqaaa')
const never = (): Promise<never> => new Promise(() => {})

function port(own: EventEmitter, other: EventEmitter): Port {
  return { on: (event, listener) => own.on(event, listener), send: (message) => other.emit('message', message) }
}

function connect(resolveAlias: Handlers<PeerCalls>['resolveAlias']) {
  const nodeEnd = new EventEmitter()
  const peerEnd = new EventEmitter()
  const parent = new Parent(port(nodeEnd, peerEnd))
  const peer = new Channel<PeerCalls, NodeCalls>(port(peerEnd, nodeEnd))
  parent.serve(
    {
      gatewayStats: { requests: {}, sentBytes: 0 },
      storeCalls: { locateBlocks: () => [], arePinned: () => [], putBlocks: () => {} }
    },
    new WorkerRegistry()
  )
  peer.handlers = {
    resolveAlias,
    ipnsRecord: () => undefined,
    evictTrash: () => false,
    settledPins: () => [],
    pinScopes: () => ['dag'],
    fetchBlock: () => undefined,
    rebuildBlock: () => undefined
  }
  return { parent, peer, disconnect: () => nodeEnd.emit('disconnect') }
}

describe('lookups in the parent process', () => {
  it('are shared, and a reply from before an invalidation is not cached', async () => {
    const stale = Promise.withResolvers<undefined>()
    const resolve = jest.fn(async (): Promise<string | undefined> => cid.toString()).mockReturnValueOnce(stale.promise)
    const { parent, peer } = connect(resolve)
    const before = Promise.all([parent.resolveAlias('www'), parent.resolveAlias('www')])
    await peer.call('invalidate', undefined)
    stale.resolve(undefined)
    expect(await before).toEqual([undefined, undefined])
    expect(await parent.resolveAlias('www')).toEqual(cid)
    expect(resolve).toHaveBeenCalledTimes(2)
  })

  it('fail until the peer serves them, without caching the failure', async () => {
    const { parent, peer } = connect(never)
    const { handlers } = peer
    peer.handlers = undefined
    await expect(parent.pinScopes([cid])).rejects.toThrow('starting')
    peer.handlers = handlers
    expect(await parent.pinScopes([cid])).toEqual(['dag'])
  })

  it('are limited per kind while the peer stalls, and fail when it exits', async () => {
    const { parent, disconnect } = connect(never)
    const stalled = Promise.all(Array.from({ length: 1024 }, (_, index) => parent.resolveAlias(`a${index}`)))
    await expect(parent.resolveAlias('www')).rejects.toThrow('are pending')
    expect(await parent.pinScopes([cid])).toEqual(['dag'])
    disconnect()
    await expect(stalled).rejects.toThrow('has exited')
  })
})
