import type { PeerInit } from '@ipfs-cluster/core'
import type { RaftInit } from '@ipfs-cluster/core/consensus/raft'
import type { ReplayPeer } from './replay-peer.ts'
import { SlowIpfs } from './slow-ipfs.ts'
import { loadTranscript } from './vectors.ts'

/** The peers of a transcript; there is at least one. */
export type ReplayPeers = readonly [ReplayPeer, ...ReplayPeer[]]

/** Options for replaying a transcript. */
export interface ReplayOptions {
  /** Options of the peers. */
  readonly init?: (ipfsPeerId: string) => Partial<PeerInit>
  /** Adds the content that the cases use. @returns our CIDs by the recorded ones */
  readonly prepare?: (peers: ReplayPeers) => Promise<Record<string, string>>
  /** @default the CRDT consensus */
  readonly raft?: Omit<RaftInit, 'dataFolder'>
  /** Cases that were recorded after a condition was not met in time. */
  readonly withoutWaiting?: readonly string[]
  /** Milliseconds for which a GET request is repeated until the response matches, instead of the recorded sleeps. */
  readonly retryTimeout?: number
}

/** Files of the recorded nodes, of which only the CIDs are known. */
const RECORDED_FILE = 'QmYFrVGYsVXcEodAjqfmJ3VkJ34zYfhE22Wrq9Nr6FDShX'
const RECORDED_LATER = 'QmVktEF9uEafRjbMYT6H7a9TM67pf6RNFKufEovwcd9Rtm'
const FILE_IN_DIRECTORY = 'QmTFyFJ72iZYbZV1ipsrCq7g25LuJLuxy7oby3uKdL35mA'

/** Added once more after a garbage collection, to be pinned. */
export const LATER = { d: 'content of d\n' }

/**
 * Our CIDs of shards by those of the Go release. Ours link to raw blocks, so that a pin has the blocks of the shard
 * only.
 */
const SHARDS: Readonly<Record<string, string>> = {
  bafyreifjbqdcy6bkfndw3awqkueusz2ixfo7xb7utd5e3cehapfgarjega:
    'bafyreieaih7eiq4vtgyz4sbglrirz3fkm6kvszvojvabkjyxbqamhd2aci',
  bafyreifamj3czvi3jvfa7yfnbsvsx6cta4dynrfmristtvpu77si2cp3dq:
    'bafyreibtuyyhzpgbkr3uhv5q35as3v7geat6yynjw44tzvuxqrl3g3seby'
}

/** Transcripts to replay. */
export const TRANSCRIPTS = {
  'rest-crdt-single': {
    prepare: async ([peer]) => {
      await peer.give({ directory: null })
      await peer.give({ direct: 'direct\n' })
      await peer.give({ 'dir/a.txt': 'aaa\n', 'dir/sub/b.txt': 'bbb\n' })
      // Its key has the same order as that of the recorded file.
      return { [RECORDED_FILE]: await peer.give({ updated: 'updated content\n' }) }
    }
  },
  'rest-add': { prepare: async () => SHARDS },
  'rest-crdt-three': {
    // The keys of a and b have the same order as those of the recorded files.
    prepare: async ([peer]) => ({
      [cidOf('rest-crdt-three', 'a')]: await peer.give({ a: 'content of b\n' }),
      [cidOf('rest-crdt-three', 'b')]: await peer.give({ b: 'content of a\n' }),
      [cidOf('rest-crdt-three', 'c')]: await peer.give({ c: 'content of c\n' }),
      [RECORDED_LATER]: await peer.give(LATER)
    }),
    retryTimeout: 60_000
  },
  'rest-raft-three': {
    // Keeps the leader on a busy machine.
    raft: { heartbeatTimeout: 2000, electionTimeout: 2000, leaderLeaseTimeout: 1500, waitForLeaderTimeout: 20_000 },
    // The recorded peers shared a fake node that accepted any CID.
    init: (ipfsPeerId) => ({ overrides: { ipfs: () => new SlowIpfs(ipfsPeerId, 0) } })
  },
  'states-mock': {
    init: (ipfsPeerId) => ({
      overrides: { ipfs: () => new SlowIpfs(ipfsPeerId, 4000) },
      stateless: { concurrentPins: 1, maxPinQueueSize: 2 }
    })
  },
  pinsvc: {
    withoutWaiting: ['replace-new'],
    prepare: async ([peer]) => giveNamed(peer, 'pinsvc', ['a', 'b', 'c'])
  },
  proxy: {
    prepare: async ([peer]) => ({
      ...(await giveNamed(peer, 'proxy', ['a', 'b', 'd'])),
      [FILE_IN_DIRECTORY]: await peer.give({ 'a.txt': 'file in a directory\n' }),
      [cidOf('proxy', 'dir')]: await peer.give({ 'dir/a.txt': 'file in a directory\n' })
    })
  }
} satisfies Record<string, ReplayOptions>

/** Adds files in place of the recorded ones, of which only the CIDs are known. */
async function giveNamed(
  peer: ReplayPeer,
  transcript: string,
  names: readonly string[]
): Promise<Record<string, string>> {
  const substitutes: Record<string, string> = {}
  for (const name of names) substitutes[cidOf(transcript, name)] = await peer.give({ [name]: `content of ${name}\n` })
  return substitutes
}

function cidOf(transcript: string, name: string): string {
  return loadTranscript(transcript).vars.cids?.[name] ?? ''
}
