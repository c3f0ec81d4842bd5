import type { CountedPinInfo, PinDetail, TrackerStatus } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import { PeerProgress } from '../src/wait/progress.ts'

type Peer = readonly [status: TrackerStatus, detail?: Partial<PinDetail>]

function infoOf(...peers: Peer[]): Pick<CountedPinInfo, 'peerMap'> {
  const entries = peers.map(([status, detail], i) => [`id${i}`, { peername: `node${i}`, status, detail }])
  return { peerMap: Object.fromEntries(entries) }
}

it('shows the amount and the rate of each transfer, and the place in the queue', () => {
  const progress = new PeerProgress()
  const after = (seconds: number): string[] =>
    progress.lines(
      infoOf(
        ['pinning', { blocks: 8 * seconds, bytes: 2e6 * seconds }],
        ['pinning', { blocks: 4 * seconds }],
        ['pin_queued', { queuePlace: 3, queueLength: 9 }],
        ['pinning'],
        ['pinned'],
        ['remote']
      ),
      1000 * seconds
    )
  const others = ['  node2: queued, 3 of 9', '  node3: pinning']
  expect(after(1)).toEqual(['  node0: 2.0 MB', '  node1: 4 blocks', ...others])
  expect(after(3)).toEqual(['  node0: 6.0 MB, 2.0 MB/s', '  node1: 12 blocks, 4 blocks/s', ...others])
})

it('shows no negative rate when an attempt starts again', () => {
  const progress = new PeerProgress()
  progress.lines(infoOf(['pinning', { blocks: 9, bytes: 9000 }]), 0)
  expect(progress.lines(infoOf(['pinning', { blocks: 1, bytes: 1000 }]), 1000)).toEqual(['  node0: 1.0 kB'])
})

it('fits the lines of a large cluster on the screen', () => {
  const lines = new PeerProgress().lines(infoOf(...Array<Peer>(50).fill(['pinning'])), 0)
  expect(lines.slice(8)).toEqual(['  and 42 other peers'])
})
