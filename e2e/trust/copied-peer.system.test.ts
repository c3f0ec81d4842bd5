import { describe, expect, it } from '@jest/globals'
import { copyFile } from 'node:fs/promises'
import { join } from 'node:path'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { until } from '../harness/until.ts'

describe('a cloned peer with a duplicate identity', () => {
  it('is reported by all peers, and syncs its pins after it gets a new identity', async () => {
    await using cluster = new TestCluster()
    const witness = await cluster.add()
    const original = await cluster.add()
    const copy = await cluster.make(OUR_BINS, { ipfsPort: undefined })
    await copyFile(fileOf(original, 'identity.json'), fileOf(copy, 'identity.json'))
    await copy.start('ready', ['--bootstrap', witness.swarmAddress])
    for (const peer of [witness, original, copy]) {
      await peer.daemon.waitFor(/ERROR.* in use/)
      const alerts = (await (await fetch(`${peer.rest}/health/alerts`)).json()) as { name: string; peer: string }[]
      expect(alerts).toContainEqual(expect.objectContaining({ name: 'duplicate_identity', peer: original.id }))
    }
    expect(await witness.ctl('health', 'checks')).toMatchObject({
      code: 2,
      stdout: expect.stringContaining('same peer ID')
    })

    const cid = rawCid('acknowledged by the copy').toString()
    expect((await fetch(`${copy.rest}/pins/${cid}`, { method: 'POST' })).status).toBe(200)
    const nodeId = await nodeIdOf(copy)
    await copy.stop()

    // Follow the remedy in the error message.
    const fresh = join(copy.directory, 'new')
    expect(await copy.service(['--config', fresh, 'init'])).toMatchObject({ code: 0 })
    await copyFile(join(fresh, 'identity.json'), fileOf(copy, 'identity.json'))
    await copy.start()
    expect(await nodeIdOf(copy)).not.toBe(nodeId)
    await cluster.settled()
    await until(async () => {
      const answers = await Promise.all([witness, original].map((peer) => fetch(`${peer.rest}/allocations/${cid}`)))
      return answers.every(({ status }) => status === 200)
    })
  })
})

async function nodeIdOf(peer: Peer): Promise<string> {
  return ((await (await peer.callNode('id')).json()) as { ID: string }).ID
}

function fileOf(peer: Peer, name: string): string {
  return join(peer.directory, 'peer', name)
}
