import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { VERSION_CHECK_DELAY } from '../../src/network/defaults.ts'
import { VersionCheck } from '../../src/network/version-check.ts'

const RPC = '/ipfscluster/1.0/rpc'

beforeEach(() => {
  jest.useFakeTimers()
})

afterEach(() => {
  jest.useRealTimers()
})

async function linesAbout(offered: readonly string[] | undefined): Promise<string[]> {
  const { logger, lines } = memoryLogger()
  const check = new VersionCheck({
    log: logger.forComponent('cluster'),
    now: () => 0,
    supportedProtocols: () => Promise.resolve(offered)
  })
  check.require(RPC)
  for (let i = 0; i < 3; i++) {
    check.schedule({ peer: '12D3KooW', agent: 'a\nb' })
    await jest.advanceTimersByTimeAsync(VERSION_CHECK_DELAY)
  }
  return lines
}

it('ignores peers of this version, and disconnected ones', async () => {
  expect(await linesAbout([RPC, '/ipfs/id/1.0.0'])).toEqual([])
  expect(await linesAbout(undefined)).toEqual([])
})

it('logs a peer of another version once', async () => {
  expect(await linesAbout(['/ipfscluster/2.0/rpc'])).toEqual([
    'peer 12D3KooW (a b) supports /ipfscluster/2.0/rpc, but not /ipfscluster/1.0/rpc: it runs an incompatible version of ' +
      'IPFS Cluster. Run the same version on both peers'
  ])
})

it('logs once that a host is not a cluster peer', async () => {
  const [line = '', ...more] = await linesAbout(['/ipfs/id/1.0.0'])
  expect(line).toContain('is not a cluster peer')
  expect(more).toEqual([])
})
