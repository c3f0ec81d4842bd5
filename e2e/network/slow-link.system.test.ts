/** Reads and pins that wait behind other blocks for longer than their timeouts, while those blocks keep arriving. */
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { emptyPin } from '@ipfs-cluster/api'
import { IpfsContent, ipfsHttp } from '@ipfs-cluster/core/ipfs'
import type { IpfsConnector } from '@ipfs-cluster/core/ipfs'
import { rawBlock } from '@ipfs-cluster/dag'
import { ipfsNode } from '@ipfs-cluster/ipfs-node'
import type { CID } from 'multiformats/cid'
import { temporaryDirectory } from '../harness/directory.ts'
import { Link } from '../harness/link.ts'
import { until } from '../harness/until.ts'

const LOOPBACK = '/ip4/127.0.0.1/tcp/0'
const BLOCK_SIZE = 256 << 10
/** Bytes per second: two blocks. */
const RATE = 2 * BLOCK_SIZE
/** Milliseconds. */
const TIMEOUT = 8000
/** Blocks that take twice as long as the timeout. */
const QUEUED = 32

interface Node {
  readonly rpc: string
  readonly gateway: string
  readonly ipfs: IpfsConnector
}

const resources = new AsyncDisposableStack()
let holder: Node
let reader: Node
let content: IpfsContent
let link: Link

const urlOf = (address: string | undefined): string => `http://127.0.0.1:${address?.split('/').at(-1)}`

async function startNode(): Promise<Node> {
  const repo = resources.use(temporaryDirectory()).path
  const node = await ipfsNode({ repo, profile: 'loopback', api: LOOPBACK, gateway: LOOPBACK, swarm: [LOOPBACK] })
  resources.defer(() => node.stop())
  const ipfs = ipfsHttp({ nodeMultiaddress: node.apiMultiaddr, pinTimeout: TIMEOUT })({})
  resources.defer(async () => ipfs.stop?.())
  return { rpc: `${urlOf(node.apiMultiaddr)}/api/v0`, gateway: urlOf(node.gatewayMultiaddr), ipfs }
}

/** Stores new blocks in the holder. */
async function newBlocks(count: number): Promise<CID[]> {
  const blocks = Array.from({ length: count }, () => rawBlock(randomBytes(BLOCK_SIZE)))
  await holder.ipfs.putBlocks(blocks)
  return blocks.map(({ cid }) => cid)
}

/** Makes the node of the reader fetch a file for another client, and waits until its blocks fill the link. */
async function fillLink(): Promise<{ done: Promise<unknown> }> {
  const body = new FormData()
  body.append('file', new Blob([randomBytes(QUEUED * BLOCK_SIZE)]))
  const { Hash } = (await (await fetch(`${holder.rpc}/add`, { method: 'POST', body })).json()) as { Hash: string }
  const before = link.bytes.down
  const done = fetch(`${reader.rpc}/pin/add?arg=${Hash}`, { method: 'POST' }).then((response) => response.text())
  await until(async () => link.bytes.down > before + BLOCK_SIZE)
  return { done }
}

beforeAll(async () => {
  holder = await startNode()
  reader = await startNode()
  content = new IpfsContent(reader.ipfs)
  const { id, addresses } = await holder.ipfs.id()
  link = resources.use(await Link.open(Number(/tcp\/(\d+)/.exec(String(addresses))?.[1]), RATE))
  await reader.ipfs.addMembers?.([id], { isTrusted: true })
  await reader.ipfs.swarmConnect([`${link.host}/p2p/${id}`])
})
afterAll(() => resources.disposeAsync())

it('reads every block of a read-ahead, and few of them twice', async () => {
  const cids = await newBlocks(QUEUED)
  const before = link.bytes.down
  const blocks = await Promise.all(cids.map((cid) => content.getBlock(cid, { timeout: TIMEOUT })))
  expect(blocks.map((data) => rawBlock(data).cid)).toEqual(cids)
  expect(link.bytes.down - before).toBeLessThan(1.2 * QUEUED * BLOCK_SIZE)
})

it('reads and pins behind the blocks that the node fetches for another client', async () => {
  const [read, pinned] = (await newBlocks(2)) as [CID, CID]
  const { done } = await fillLink()
  const [data] = await Promise.all([
    content.getBlock(read, { timeout: TIMEOUT }),
    reader.ipfs.pin(emptyPin(pinned)),
    done
  ])
  expect(rawBlock(data).cid).toEqual(read)
  expect(await reader.ipfs.pinStatus(emptyPin(pinned))).toBe('recursive')
})

it('fails a read and a pin of a block that no node has, while other readers keep receiving blocks', async () => {
  const { cid } = rawBlock(randomBytes(16))
  let hasEnded = false
  const readOthers = async (): Promise<void> => {
    while (!hasEnded) for (const each of await newBlocks(1)) await content.getBlock(each)
  }
  const others = Promise.all([readOthers(), readOthers()])
  const results = await Promise.allSettled([
    content.getBlock(cid, { timeout: TIMEOUT }),
    reader.ipfs.pin(emptyPin(cid))
  ])
  hasEnded = true
  await others
  expect(results).toMatchObject([
    { reason: { code: 'ERR_CONTENT_UNAVAILABLE' } },
    { reason: { code: 'ERR_IPFS_TIMEOUT' } }
  ])
})
