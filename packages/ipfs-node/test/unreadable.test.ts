import { execSync } from 'node:child_process'
import { mkdir, readdir, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { cborBlock, rawBlock } from '@ipfs-cluster/dag'
import type { TestNode } from '@ipfs-cluster/testing/ipfs-node/support'
import { form, lines, startNode, until } from '@ipfs-cluster/testing/ipfs-node/support'
import { describe, expect, it } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { segmentName } from '../src/store/segment.ts'

const LEAF = rawBlock(Buffer.from('leaf'))
const INNER = cborBlock([LEAF.cid])
const ROOT = cborBlock([INNER.cid])
const BLOCKS = [LEAF, INNER, ROOT]
/** Each block gets its own file. */
const INIT = { segmentSize: 1 }

type Block = (typeof BLOCKS)[number]

async function call({ post }: TestNode, path: string, cid?: CID): Promise<string> {
  return (await post(cid === undefined ? path : `${path}&arg=${cid.toString()}`)).text()
}

async function put({ node }: TestNode, { cid, data }: Block): Promise<void> {
  await node.storeCalls.putBlocks([{ cid: cid.bytes, data, pin: false }])
}

async function pinned(init: Parameters<typeof startNode>[0] = {}): Promise<TestNode> {
  const node = await startNode({ ...INIT, ...init })
  for (const block of BLOCKS) await put(node, block)
  await node.client.pin.add(ROOT.cid)
  return node
}

function fileOf({ repo }: TestNode, block: Block): string {
  return join(repo, 'blocks', segmentName(BLOCKS.indexOf(block) + 1))
}

/** Moves a file or a directory aside. @returns a function that puts it back */
async function hide(path: string): Promise<() => Promise<void>> {
  await rename(path, `${path}.aside`)
  return () => rm(path, { recursive: true, force: true }).then(() => rename(`${path}.aside`, path))
}

const read = (node: TestNode, { cid }: Block): Promise<string> =>
  call(node, 'block/get?offline=true&uncached=true', cid)

async function isListed(node: TestNode): Promise<boolean> {
  return (await call(node, 'pin/ls?type=recursive')).includes(ROOT.cid.toString())
}

async function accept({ post }: TestNode, { cid }: Block): Promise<void> {
  await lines(await post('cluster/accepted-losses', { body: form({ list: cid.toString() }) }))
}

describe.each([
  ['leaf', LEAF],
  ['block with links', INNER]
])('an unreadable %s', (_, block) => {
  it.each(['a read', 'a start'])('hides its pin from %s on, until it can be read again', async (moment) => {
    let node = await pinned()
    const putBack = await hide(fileOf(node, block))
    if (moment === 'a read') await read(node, block)
    else node = await node.node.stop().then(() => startNode({ ...INIT, repo: node.repo }))
    await until(async () => !(await isListed(node)))
    const message = await call(node, 'block/get?offline=true', block.cid)
    expect(message).toMatch(new RegExp(`^{"Message":"cannot read block ${block.cid.toString()}: \\d+\\.car: ENOENT`))
    expect(message).not.toMatch(/not found|could not find/)
    expect(await call(node, 'pin/ls?type=recursive&incomplete=true', ROOT.cid)).toContain('recursive')
    expect(await call(node, 'cluster/missing?', block.cid)).toContain(block.cid.toString())
    expect(await call(node, 'pin/add?', ROOT.cid)).toContain('cannot read block')
    expect(await call(node, 'block/rm?', LEAF.cid)).toMatch(/"Error":"(pinned|cannot read block)/)
    expect(await call(node, 'repo/verify?drop=true')).toContain('so the block is kept')

    await putBack()
    expect(JSON.parse(await call(node, 'cluster/missing?', block.cid))).toEqual({ Missing: [] })
    await node.client.pin.add(ROOT.cid)
    expect([await isListed(node), await read(node, LEAF)]).toEqual([true, 'leaf'])
  })

  it('stays indexed if its loss is accepted, and stops a collection only if it may have links', async () => {
    const node = await pinned()
    const putBack = await hide(fileOf(node, block))
    await accept(node, block)
    expect(await call(node, 'pin/add?progress=true', ROOT.cid)).not.toContain('Pins')
    for (const query of ['progress=true', 'progress=false'])
      expect(await call(node, `pin/add?accept-loss=true&${query}`, ROOT.cid)).toContain('"Lost":1')
    expect((await call(node, 'repo/gc')).includes('cannot read block')).toBe(block === INNER)
    expect((await call(node, 'cluster/network')).includes(ROOT.cid.toString())).toBe(block === INNER)
    await putBack()
    expect(await call(node, 'repo/gc')).toBe('')
    for (const { cid } of BLOCKS) await node.client.block.get(cid)
  })

  it('is replaced by an upload', async () => {
    const node = await pinned()
    await rm(fileOf(node, block))
    await put(node, block)
    expect(await read(node, block)).not.toContain('Message')
    expect(await call(node, 'repo/gc')).toBe('')
  })

  it('is fetched from another node', async () => {
    const node = await pinned({ profile: 'loopback' })
    const other = await pinned({ profile: 'loopback' })
    await node.client.swarm.connect(other.node.swarmMultiaddrs[0] as never)
    await rm(fileOf(node, block))
    await until(async () => !(await read(node, block)).includes('Message'))
    expect(await isListed(node)).toBe(true)
  })
})

it('counts a block as missing once an empty file takes the place of its file', async () => {
  const node = await pinned()
  await rm(fileOf(node, INNER))
  expect(await read(node, INNER)).toContain('cannot read block')
  await writeFile(fileOf(node, INNER), '')
  expect(await read(node, INNER)).toContain('not found')
  await accept(node, INNER)
  expect(await call(node, 'repo/gc')).not.toContain('Message')
})

describe('a node whose disk is unmounted', () => {
  const [first, second] = ['first', 'second'].map((text) => rawBlock(Buffer.from(text))) as [Block, Block]

  async function unmounted(): Promise<{ node: TestNode; directory: string; mount: () => Promise<void> }> {
    const node = await pinned({ segmentSize: 1 << 20 })
    const directory = join(node.repo, 'blocks')
    const mount = await hide(directory)
    await mkdir(directory)
    return { node, directory, mount }
  }

  it('refuses writes, leaves the mount point empty, and recovers without a restart', async () => {
    const { node, directory, mount } = await unmounted()
    for (const block of [first, second, LEAF]) await expect(put(node, block)).rejects.toThrow('unmounted or replaced')
    expect(await readdir(directory)).toEqual([])
    await mount()
    await put(node, first)
    expect([await read(node, first), await read(node, LEAF)]).toEqual(['first', 'leaf'])
    expect(await call(node, 'block/rm?', first.cid)).not.toContain('Error')
  })

  it('takes the files of another disk for no evidence of loss', async () => {
    const { node, directory, mount } = await unmounted()
    await writeFile(join(directory, segmentName(1)), Buffer.alloc(1000))
    expect(await read(node, LEAF)).toContain('cannot read block')
    await mount()
    expect(await read(node, LEAF)).toBe('leaf')
  })

  it('prints a command that accepts an empty disk', async () => {
    const { node } = await unmounted()
    const message = await put(node, first).then(() => '', String)
    await node.node.stop()
    execSync(message.split('start the peer: ')[1]!)
    const restarted = await startNode({ repo: node.repo })
    expect(await read(restarted, LEAF)).toContain('not found')
    await put(restarted, LEAF)
    expect(await read(restarted, LEAF)).toBe('leaf')
  })
})
