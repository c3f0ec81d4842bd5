import { readdir, readFile, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { startChild } from '@ipfs-cluster/testing/ipfs-node/child'
import { damage } from '@ipfs-cluster/testing/ipfs-node/store/support'
import {
  lines,
  form,
  pseudoRandom,
  startNode,
  temporaryDirectory,
  until
} from '@ipfs-cluster/testing/ipfs-node/support'
import type { TestNode } from '@ipfs-cluster/testing/ipfs-node/support'
import { describe, expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'

/** Adds files and pins them. @returns their CIDs */
async function fill({ post }: Pick<TestNode, 'post'>, count: number): Promise<string[]> {
  const cids: string[] = []
  for (let i = 1; i <= count; i++) {
    const [added] = await lines(await post('add?progress=false', { body: form({ f: pseudoRandom(2000, i) }) }))
    cids.push(String(added?.['Hash']))
  }
  return cids
}

async function pinned({ post }: TestNode): Promise<string[]> {
  const { Keys = {} } = (await (await post('pin/ls?type=recursive')).json()) as { Keys?: Record<string, unknown> }
  return Object.keys(Keys)
}

async function readable({ gateway }: TestNode, cids: readonly string[]): Promise<number> {
  const found = await Promise.all(cids.map(async (cid) => (await fetch(`${gateway}/ipfs/${cid}`)).ok))
  return found.filter(Boolean).length
}

/** Path of a file with entries of the index. */
async function dataFile(index: string): Promise<string> {
  for (const name of await readdir(index)) {
    if (/\.(log|ldb)$/.test(name) && (await stat(join(index, name))).size > 1000) return join(index, name)
  }
  throw new Error('the index is empty')
}

describe('a damaged index', () => {
  it('is replaced at the start; all blocks are found, and all pins except the damaged ones', async () => {
    const first = await startNode()
    const { repo } = first
    const cids = await fill(first, 40)
    await first.node.stop()
    const file = await dataFile(join(repo, 'index'))
    await damage(file, Math.floor((await stat(file)).size / 2))
    const damaged = await readFile(file)

    const logged: string[] = []
    const second = await startNode({ repo, log: (text) => logged.push(text) })
    expect(await readable(second, cids)).toBe(cids.length)
    const kept = await pinned(second)
    expect(kept.length).toBeGreaterThan(0)
    expect(cids).toEqual(expect.arrayContaining(kept))
    const aside = (await readdir(repo)).filter((name) => name.startsWith('index.'))
    expect(aside).toEqual([expect.stringMatching(/^index\.damaged-/)])
    expect(logged.join('\n')).toContain(aside[0])
    expect(Buffer.compare(await readFile(file.replace('/index/', `/${aside[0]}/`)), damaged)).toBe(0)
    // Garbage collection would remove the content of missing pins.
    expect(await (await second.post('repo/gc')).json()).toMatchObject({
      Message: expect.stringContaining(`run: rm ${repo}/restored`)
    })
    await second.node.stop()
    const later: string[] = []
    const third = await startNode({ repo, log: (text) => later.push(text) })
    expect((await pinned(third)).sort()).toEqual(kept.sort())
    expect(later).toEqual([])
  })

  it('is rebuilt from the segments if it is missing', async () => {
    const first = await startNode({ segmentSize: 20_000 })
    const cids = await fill(first, 40)
    await first.node.stop()
    await rm(join(first.repo, 'index'), { recursive: true })
    const second = await startNode({ repo: first.repo, segmentSize: 20_000 })
    expect(await readable(second, cids)).toBe(cids.length)
    expect(await pinned(second)).toEqual([])
  })

  it('results in an incomplete pin if a block is damaged, too', async () => {
    const first = await startNode()
    const cids = await fill(first, 20)
    await first.node.stop()
    const { digest } = CID.parse(cids[3] ?? '').multihash
    for (const file of [await dataFile(join(first.repo, 'index')), join(first.repo, 'blocks/00000001.car')]) {
      await damage(file, (await readFile(file)).indexOf(digest))
    }
    const second = await startNode({ repo: first.repo })
    await until(async () => (await pinned(second)).length === cids.length - 1)
    expect(await pinned(second)).not.toContain(cids[3])
    expect(await readable(second, cids)).toBe(cids.length - 1)
  })

  it('is not touched while another node uses it', async () => {
    const repo = await temporaryDirectory()
    const { api } = await startChild(repo)
    const post = (path: string, init?: RequestInit): Promise<Response> =>
      fetch(`${api}/${path}`, { method: 'POST', ...init })
    await fill({ post }, 20)
    await damage(await dataFile(join(repo, 'index')), 700)
    await expect(startNode({ repo })).rejects.toThrow('is in use by another process')
    expect((await readdir(repo)).filter((name) => name.startsWith('index'))).toEqual(['index'])
  })
})

it('logs nothing for a new repo', async () => {
  const logged: string[] = []
  await startNode({ repo: await temporaryDirectory(), log: (text) => logged.push(text) })
  expect(logged).toEqual([])
})
