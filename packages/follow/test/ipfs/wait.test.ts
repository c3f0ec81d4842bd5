import { MockIpfs } from '@ipfs-cluster/testing/service/mock-ipfs'
import { describe, expect, it } from '@jest/globals'
import { isIpfsOnline, waitForIpfs } from '../../src/ipfs/wait.ts'

/** An address on which nothing listens. */
const CLOSED = '/ip4/127.0.0.1/tcp/1'

describe('an IPFS node', () => {
  it('is online or offline', async () => {
    await using ipfs = await MockIpfs.start()
    expect(await isIpfsOnline(ipfs.multiaddr, 30_000)).toBe(true)
    expect(await isIpfsOnline(CLOSED, 30_000)).toBe(false)
  })

  it('is waited for until it responds, with a notice', async () => {
    const lines: string[] = []
    await using ipfs = await MockIpfs.start()
    const { port, multiaddr } = ipfs
    await ipfs[Symbol.asyncDispose]()
    const waiting = waitForIpfs(multiaddr, (line) => lines.push(line), AbortSignal.timeout(50_000))
    await using _again = await MockIpfs.start(port)
    expect(await waiting).toBe(true)
    expect(lines).toEqual([`waiting for IPFS to become available on ${multiaddr}...`])
  })

  it('is waited for until the signal aborts', async () => {
    const stop = new AbortController()
    expect(await waitForIpfs(CLOSED, () => stop.abort(), stop.signal)).toBe(false)
  })
})
