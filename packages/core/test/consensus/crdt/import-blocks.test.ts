import { dump, pinOf, testReplica } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import type { TestReplica } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { someCid } from '@ipfs-cluster/testing/merkle-crdt/support'
import { beforeEach, describe, expect, it } from '@jest/globals'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { encodePin, pinKey } from '../../../src/state/codec/index.ts'
import { Journal } from '../../../src/consensus/crdt/journal.ts'

const JOURNAL = '/ts/crdt/c/journal/'

describe('a replica that imports a damaged store', () => {
  let damaged: Datastore
  let datastore: Datastore
  let replica: TestReplica

  beforeEach(async () => {
    damaged = memoryDatastore()
    const before = testReplica({}, { datastore: damaged })
    await before.start()
    for (let n = 0; n < 20; n++) await before.consensus.logPin(pinOf(someCid(`pin ${n}`)))
    await before.consensus.logUnpin(pinOf(someCid('pin 3')))
    await before.stop()
    await damaged.open()
    datastore = memoryDatastore()
    await datastore.open()
    replica = testReplica({}, { datastore })
  })

  const logged = async (name: string): Promise<void> => {
    const pin = pinOf(someCid(name))
    await new Journal(damaged, JOURNAL).append([{ type: 'add', key: pinKey(pin.cid), value: encodePin(pin) }])
  }

  it('gets the pins of the intact blocks, whatever else the store contains', async () => {
    const wrong = pinOf(someCid('nobody pinned this'))
    await damaged.put(`/c/s/k/${pinKey(wrong.cid)}/v`, encodePin(wrong))
    await replica.consensus.importStore(damaged)
    await replica.start()
    expect(await replica.consensus.state.count()).toBe(19)
    expect(await replica.consensus.state.get(wrong.cid)).toBeUndefined()
    await replica.stop()
  })

  it('commits journaled changes, and keeps entries of other components', async () => {
    await logged('acknowledged last')
    await damaged.put('/ts/members/all', Uint8Array.of(1))
    await damaged.put('/ts/added/something', Uint8Array.of(2))
    await replica.consensus.importStore(damaged)
    await replica.start()
    expect(await replica.consensus.state.count()).toBe(20)
    expect(Object.keys(await dump(datastore, '/ts/'))).toEqual(
      expect.arrayContaining(['/ts/added/something', '/ts/members/all'])
    )
    await replica.stop()
  })

  it('imports later changes when repeated, without committing the journal again', async () => {
    await logged('pin 5')
    await replica.consensus.importStore(damaged)
    const before = testReplica({}, { datastore: damaged })
    await before.start()
    await before.consensus.logUnpin(pinOf(someCid('pin 5')))
    await before.stop()
    await damaged.open()
    await replica.consensus.importStore(damaged)
    await replica.start()
    expect(await replica.consensus.state.get(someCid('pin 5'))).toBeUndefined()
    await replica.stop()
  })

  it('does not resume a cleanup whose deleted marker reappeared', async () => {
    await damaged.put('/ts/cleaning/c', new Uint8Array())
    await replica.consensus.importStore(damaged)
    await replica.start()
    expect(await replica.consensus.state.count()).toBe(19)
    await replica.stop()
  })
})
