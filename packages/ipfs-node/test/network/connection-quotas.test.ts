import { Neighbors } from '@ipfs-cluster/testing/ipfs-node/exchange/neighbors'
import { describe, expect, it } from '@jest/globals'
import type { Connection } from '@libp2p/interface'
import { enforceQuotas } from '../../src/network/connection-quotas.ts'
import { MAX_CONNECTIONS_PER_PEER, MAX_INBOUND_CONNECTIONS } from '../../src/network/defaults.ts'
import { Rank } from '../../src/network/members.ts'

/** Opens an inbound connection for each peer ID. @returns the indices of those that were closed */
function accept(ids: readonly string[], neighbors: Neighbors): number[] {
  const all: Connection[] = []
  const closed: number[] = []
  for (const [open, remotePeer] of ids.entries()) {
    const connection = { direction: 'inbound', status: 'open', remotePeer, timeline: { open } } as unknown as Connection
    connection.abort = () => {
      connection.status = 'aborted'
      closed.push(open)
    }
    all.push(connection)
    enforceQuotas(connection, all, neighbors)
  }
  return closed
}

describe('inbound connections', () => {
  it('of strangers replace only each other', () => {
    const neighbors = new Neighbors()
    const unknown = Array.from({ length: MAX_INBOUND_CONNECTIONS[Rank.STRANGER] + 2 }, (_, i) => `${i}`)
    expect(accept(['trusted', 'follower', ...unknown], neighbors)).toEqual([2, 3])
    expect(neighbors.logged).toHaveLength(1)
  })

  it('of one node are limited', () => {
    const same = Array.from({ length: MAX_CONNECTIONS_PER_PEER + 1 }, () => 'greedy')
    expect(accept(['other', ...same], new Neighbors())).toEqual([1])
  })
})
