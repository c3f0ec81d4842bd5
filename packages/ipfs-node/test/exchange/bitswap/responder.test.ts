import { rawBlock } from '@ipfs-cluster/testing/ipfs-node/exchange/direct/support'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import type { Uint8ArrayList } from 'uint8arraylist'
import { decodeMessage } from '../../../src/exchange/bitswap/message.ts'
import type { Message, WantKind } from '../../../src/exchange/bitswap/message.ts'
import { Responder } from '../../../src/exchange/bitswap/responder.ts'
import type { ServedStore } from '../../../src/exchange/recovery.ts'
import { keyOf } from '../../../src/store/block-store.ts'

/** Larger than a block that is sent to those who only ask whether it is stored. */
const { cid, bytes } = rawBlock('block'.padEnd(2000, '.'))
const key = keyOf(cid.multihash.bytes)

/** Store that answers only in {@link SlowStore.finish}, with what was stored when it was asked. */
class SlowStore implements ServedStore {
  stored: Uint8Array | undefined
  readonly #reads: (() => void)[] = []

  async size(): Promise<number | undefined> {
    const found = this.stored?.length
    await new Promise<void>((resolve) => this.#reads.push(resolve))
    return found
  }

  async get(): Promise<Uint8Array | undefined> {
    return Promise.resolve(this.stored)
  }

  /** Answers until nobody asks any more. */
  async finish(): Promise<void> {
    while (this.#reads.length > 0) {
      for (const end of this.#reads.splice(0)) end()
      await new Promise(setImmediate)
    }
  }
}

describe('Responder', () => {
  let store: SlowStore
  let sent: Message[]
  let responder: Responder
  const want = (kind: WantKind): void => responder.update([{ cid, kind, sendDontHave: true }], false)
  const presences = (): boolean[] => sent.flatMap((message) => message.presences.map(({ have }) => have))
  const blocks = (): string[] =>
    sent.flatMap((message) => message.blocks.map(({ bytes }) => String(Buffer.from(bytes))))

  afterEach(() => void jest.restoreAllMocks())

  beforeEach(() => {
    // On a busy machine, the responder would use up its time slice, and need more turns than `finish` waits for.
    jest.spyOn(performance, 'now').mockReturnValue(0)
    store = new SlowStore()
    sent = []
    const send = async (message: Uint8ArrayList): Promise<void> => {
      // Without the length prefix, which has one byte for a presence, and two for a block.
      const prefix = message.byteLength > 127 ? 2 : 1
      sent.push(decodeMessage(message.subarray(prefix)))
      return Promise.resolve()
    }
    responder = new Responder({ store }, { send })
  })

  it('sends a block that is stored while it looks for it', async () => {
    want('block')
    store.stored = bytes
    responder.onBlockStored(key)
    await store.finish()
    expect(blocks()).toEqual([String(bytes)])
  })

  it('forgets a want that is withdrawn while it looks for the block', async () => {
    want('block')
    want('cancel')
    await store.finish()
    expect({ sent, isWanted: responder.onBlockStored(key) }).toEqual({ sent: [], isWanted: false })
  })

  it('sends a missing block once stored, even after a presence query', async () => {
    want('block')
    await store.finish()
    want('have')
    await store.finish()
    expect(presences()).toEqual([false, false])
    store.stored = bytes
    responder.onBlockStored(key)
    await store.finish()
    expect(blocks()).toEqual([String(bytes)])
  })
})
