import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { LIMITS } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import { TestCluster } from '../harness/cluster.ts'
import { ctl } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { LONG_TRASH_RETENTION } from '../harness/safeguards.ts'
import { until } from '../harness/until.ts'

const CID = 'bafkqaaly'
const METADATA = { first: 'x'.repeat(5 * LIMITS.pinLabels), second: 'y'.repeat(5 * LIMITS.pinLabels) }

interface StoredPin {
  readonly allocations: string[]
  readonly metadata: Record<string, string>
}

async function pinOn(peer: Peer): Promise<StoredPin | undefined> {
  const response = await fetch(`${peer.rest}/allocations/${CID}`)
  const pin = (await response.json()) as StoredPin
  return response.ok ? pin : undefined
}

async function isWholeOn(peer: Peer): Promise<boolean> {
  const { first, second } = (await pinOn(peer))?.metadata ?? {}
  return first === METADATA.first && second === METADATA.second
}

it.each(['crdt', 'raft'])(
  'with %s, a stored pin of ten times the limit can do everything but grow',
  async (consensus) => {
    // The pin must still be in the trash when the test restores it.
    await using cluster = new TestCluster({ env: LONG_TRASH_RETENTION })
    const options = { init: ['--consensus', consensus] }
    const peer = await cluster.make(undefined, options)
    const lost = await cluster.make(undefined, options)
    const third = await cluster.make(undefined, options)
    const file = join(peer.directory, 'pinset.json')
    const factors = { replication_factor_min: 1, replication_factor_max: 1 }
    const pin = { cid: CID, type: 'pin', max_depth: -1, ...factors, allocations: [lost.id], metadata: METADATA }
    writeFileSync(file, JSON.stringify(pin))
    for (const args of [
      ['import', '--force', file],
      ['export', '--file', file],
      ['import', '--force', file]
    ])
      expect(await peer.service(['state', ...args])).toMatchObject({ code: 0 })
    for (const each of [peer, lost, third]) await cluster.join(each)
    await until(() => isWholeOn(third))
    await until(async () => (await ctl(peer, `status ${CID}`)).includes('PINNED'))

    const [holder] = (await pinOn(peer))?.allocations ?? []
    const [survivor = peer] = cluster.peers.filter(({ id }) => id !== holder)
    await cluster.peers.find(({ id }) => id === holder)?.kill()
    await until(async () => (await pinOn(survivor))?.allocations.some((id) => id !== holder) === true)
    expect(await isWholeOn(survivor)).toBe(true)
    await cluster.peers.find(({ id }) => id === holder)?.start()

    const grown = await survivor.ctl('pin', 'set', '--metadata', 'third=z', CID)
    expect(grown.stderr).toContain(`the limit is ${LIMITS.pinLabels}`)
    await ctl(survivor, `pin set --rmin 2 --rmax 2 ${CID}`)
    await until(async () => (await ctl(survivor, `status ${CID}`)).split(' PINNED').length === 3)

    const backup = join(peer.directory, 'backup')
    await until(async () => (await survivor.ctl('backup', 'export', backup)).code === 0)
    for (const restore of [`trash restore ${CID}`, `backup restore ${backup}`]) {
      await ctl(survivor, `pin rm --wait ${CID}`)
      expect(await pinOn(survivor)).toBeUndefined()
      await ctl(survivor, restore)
      expect(await isWholeOn(survivor)).toBe(true)
    }

    await ctl(survivor, `pin set --metadata first- ${CID}`)
    expect(Object.keys((await pinOn(survivor))?.metadata ?? {})).not.toContain('first')
  }
)
