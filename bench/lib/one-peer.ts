import { join } from 'node:path'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { startMockIpfs } from '../../e2e/harness/mock-ipfs.ts'
import type { MockIpfs } from '../../e2e/harness/mock-ipfs.ts'
import { Peer } from '../../e2e/harness/peer.ts'
import type { Figure, Scenario, ScenarioContext } from './scenario.ts'

/** Bytes that the IPFS node reports for each pin, so that the results include the cost of recording sizes. */
const PIN_SIZE = 1_000_000

/** Surroundings of the peer of a scenario. */
export interface PeerSetting {
  /** Directory of the peer. */
  readonly directory: string
  readonly ipfs: MockIpfs
}

/** A scenario of one running peer whose IPFS node costs nothing. */
export function onePeer(
  name: string,
  measure: (peer: Peer, context: ScenarioContext, setting: PeerSetting) => Promise<Figure[]>
): Scenario {
  return {
    name,
    async run(context) {
      using directory = temporaryDirectory()
      const ipfs = await startMockIpfs(0, PIN_SIZE)
      const { bins, env } = context
      const peer = await Peer.init({ directory: directory.path, bins, ipfsPort: ipfs.port, ...(env && { env }) })
      try {
        await peer.start()
        return await measure(peer, context, { directory: join(directory.path, 'peer'), ipfs })
      } finally {
        if (peer.running) await peer.stop()
        await ipfs.stop()
      }
    }
  }
}
