import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { BitswapClient } from '@ipfs-cluster/testing/ipfs-node/exchange/bitswap/bitswap-client'
import {
  collect,
  joined,
  pseudoRandom,
  startNode,
  temporaryDirectory,
  until
} from '@ipfs-cluster/testing/ipfs-node/support'
import type { TestNode } from '@ipfs-cluster/testing/ipfs-node/support'
import { expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'
import type { Message } from '../src/exchange/bitswap/message.ts'

const BLOCKED = 'blocked and cannot be provided'
const SECRET = pseudoRandom(600_000)

async function startWithSite(): Promise<TestNode & Record<'site' | 'secret' | 'open', string>> {
  const repo = await temporaryDirectory()
  await mkdir(join(repo, 'denylists'))
  const node = await startNode({ repo, profile: 'loopback', gc: { gracePeriod: 0 } })
  const files = [
    { path: 'site/open', content: 'open' },
    { path: 'site/secret', content: SECRET }
  ]
  const added = await collect(node.client.addAll(files))
  const cidOf = (path: string): string => added.find((each) => each.path === path)!.cid.toString()
  return { ...node, site: cidOf('site'), secret: cidOf('site/secret'), open: cidOf('site/open') }
}

/** Replaces the rules, and waits until they apply to a path. */
async function setRules(node: TestNode, rules: string, path: string): Promise<void> {
  await writeFile(join(node.repo, 'denylists', 'test.deny'), rules)
  const isDenied = async (): Promise<boolean> =>
    (await (await node.post(`cat?offline=true&arg=${path}`)).text()).includes(BLOCKED)
  await until(async () => (await isDenied()) === (rules !== ''))
}

it('keeps denied blocks of a pin, and the blocks below them', async () => {
  const node = await startWithSite()
  await setRules(node, `/ipfs/${node.site}\n/ipfs/${node.secret}\n`, node.secret)
  await collect(node.client.repo.gc())
  expect(await (await node.post('repo/verify')).text()).toContain('all blocks validated')
  expect(await (await node.post('pin/verify')).text()).toBe('')
  expect((await node.post(`pin/add?arg=${node.site}`)).status).toBe(200)
  await setRules(node, '', node.secret)
  expect((await joined(node.client.cat(`${node.site}/secret`))).equals(SECRET)).toBe(true)
})

it('refuses a denied name, and a denied path that a name leads to', async () => {
  const { site, repo, node: first } = await startWithSite()
  await first.stop()
  const staticNames = { 'bad.example': `/ipfs/${site}`, 'good.example': `/ipfs/${site}` }
  const node = await startNode({ repo, staticNames })
  await setRules(node, `/ipns/bad.example\n/ipfs/${site}/secret\n`, `${site}/secret`)
  const cat = async (path: string): Promise<string> => (await node.post(`cat?arg=${path}`)).text()
  expect(await cat('ipns://good.example/open')).toBe('open')
  for (const path of ['/ipns/bad.example/open', '/ipns/good.example/secret']) expect(await cat(path)).toContain(BLOCKED)
})

it('serves a denied block through neither exchange', async () => {
  const node = await startWithSite()
  const other = await startNode({ profile: 'loopback' })
  const address = node.node.swarmMultiaddrs[0]!
  await setRules(node, `/ipfs/${node.secret}\n`, node.secret)
  const messages: Message[] = []
  await using client = await BitswapClient.connect(address, (message) => messages.push(message))
  await client.sendWants([CID.createV1(0x55, CID.parse(node.secret).multihash)])
  await until(async () => messages.length > 0)
  expect(messages).toMatchObject([{ blocks: [], presences: [{ have: false }] }])

  await other.post(`swarm/connect?arg=${address}`)
  expect(String(await joined(other.client.cat(node.open)))).toBe('open')
  expect(await (await other.post(`block/get?timeout=500ms&arg=${node.secret}`)).text()).toContain('deadline exceeded')
})

it('does not fetch a denied block', async () => {
  const source = await startWithSite()
  const node = await startWithSite()
  await node.post(`swarm/connect?arg=${source.node.swarmMultiaddrs[0]}`)
  const [file, root] = await collect(source.client.addAll([{ path: 'new/file', content: 'new' }]))
  await setRules(node, `/ipfs/${String(file!.cid)}\n`, String(file!.cid))
  await expect(node.client.pin.add(root!.cid)).rejects.toThrow(BLOCKED)
  expect(await (await node.post(`block/stat?offline=true&arg=${String(file!.cid)}`)).text()).toContain('not found')
})

it('replicates a block that the cluster denies only between trusted nodes, and serves it to no client', async () => {
  const source = await startWithSite()
  const node = await startWithSite()
  const content = pseudoRandom(600_000, 2)
  const added = await collect(source.client.addAll([{ path: 'new/file', content }]))
  const [file = '', root = ''] = added.map(({ cid }) => cid.toString())
  for (const each of [source, node]) {
    await writeFile(join(each.repo, 'cluster.deny'), `/ipfs/${file}\n`)
    await until(async () => (await (await each.post(`cat?offline=true&arg=${file}`)).text()).includes(BLOCKED))
  }
  await node.post(`swarm/connect?arg=${source.node.swarmMultiaddrs[0]}`)
  await node.post(`cluster/members?trusted=true&arg=${source.node.peerId}`)
  await source.post(`cluster/members?arg=${node.node.peerId}`)
  await expect(node.client.pin.add(root)).rejects.toThrow(BLOCKED)
  await source.post(`cluster/members?trusted=true&arg=${node.node.peerId}`)
  // The list of one machine has no exceptions.
  for (const each of [source, node]) {
    await setRules(each, `/ipfs/${file}\n/ipfs/${each.open}\n`, each.open)
    await expect(node.client.pin.add(root)).rejects.toThrow(BLOCKED)
    await setRules(each, '', each.open)
  }
  await node.client.pin.add(root)
  expect(await (await node.post('pin/verify')).text()).toBe('')
  expect((await fetch(`${node.gateway}/ipfs/${root}/file`)).status).toBe(410)
})
