import { describe, expect, it } from '@jest/globals'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { readSwarmKey } from '../../src/network/swarm-key.ts'
import type { TestNode } from '../helpers.ts'
import { startNode, temporaryFolder } from '../helpers.ts'

const KEY = Buffer.from(Array.from({ length: 32 }, (_, n) => 8 * n))
const HEADER = '/key/swarm/psk/1.0.0/\n'

async function repoWithKey(text: string): Promise<string> {
  const repo = await temporaryFolder()
  await writeFile(join(repo, 'swarm.key'), text, 'latin1')
  return repo
}

async function connect(from: TestNode, to: TestNode): Promise<boolean> {
  return (await from.post(`swarm/connect?arg=${to.node.swarmMultiaddrs[0]}`)).ok
}

describe('swarm.key', () => {
  it.each([
    `${HEADER}/base16/\n${KEY.toString('hex')}\n`,
    `${HEADER}/base16/\n${KEY.toString('hex')}\n`.replaceAll('\n', '\r\n'),
    `${HEADER}/base64/\n${KEY.toString('base64')}`,
    `${HEADER}/bin/\n${KEY.toString('latin1')}`
  ])('is read from %j', async (text) => {
    expect(await readSwarmKey(join(await repoWithKey(text), 'swarm.key'))).toEqual(KEY)
  })

  it.each([
    '',
    KEY.toString('hex'),
    `${HEADER}/base16/\n${'z'.repeat(64)}`,
    `${HEADER}/base32/\n${KEY.toString('hex')}`
  ])('with the content %j leaves the node without connections', async (text) => {
    const { node, post } = await startNode({ repo: await repoWithKey(text), profile: 'online' })
    expect(node.swarmMultiaddrs).toEqual([])
    expect(await (await post('cluster/network')).json()).toEqual({
      Problems: { swarmKey: expect.stringContaining('malformed') }
    })
  })

  it('admits only nodes with the same key', async () => {
    const start = async (key: Buffer): Promise<TestNode> =>
      startNode({ repo: await repoWithKey(`${HEADER}/base16/\n${key.toString('hex')}`), profile: 'private' })
    const [a, b, other] = [await start(KEY), await start(KEY), await start(Buffer.alloc(32))]
    expect([await connect(a, b), await connect(a, other)]).toEqual([true, false])
  })
})

describe('a private node', () => {
  it('connects to a node only once both are members of each other', async () => {
    const [a, b] = [await startNode({ profile: 'private' }), await startNode({ profile: 'private' })]
    const { cid } = await a.client.add('for members')
    expect(await connect(b, a)).toBe(false)
    await b.post(`cluster/members?arg=${a.node.peerId}`)
    await connect(b, a)
    expect(await a.client.swarm.peers()).toEqual([])
    await a.post(`cluster/members?arg=${b.node.peerId}`)
    expect(await connect(a, b)).toBe(true)
    expect((await b.client.pin.add(cid)).toString()).toBe(cid.toString())
  })

  it('rejects an invalid member', async () => {
    expect((await (await startNode({ profile: 'private' })).post('cluster/members?arg=nobody')).status).toBe(400)
  })
})
