import { promisify } from 'node:util'
import type { ByteStream } from '@ipfs-cluster/core/network'
import { expect, it } from '@jest/globals'
import { StreamSocket } from '../../src/server/stream-socket.ts'

it('lets the writer free a chunk that the stream has not sent yet', async () => {
  const unsent: Uint8Array[] = []
  const stream: ByteStream = {
    broken: new AbortController().signal,
    async *[Symbol.asyncIterator]() {},
    write: async (bytes) => void unsent.push(bytes),
    closeWrite: async () => {},
    close: async () => {},
    abort: () => {}
  }
  const socket = new StreamSocket(stream, 'peer')
  const chunk = Buffer.alloc(3, 'a')
  await promisify<void>((done) => socket.write(chunk, done))()
  chunk.fill(0)
  expect(Buffer.concat(unsent).toString()).toBe('aaa')
})
