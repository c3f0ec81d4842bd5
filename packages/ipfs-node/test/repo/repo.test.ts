import { execSync } from 'node:child_process'
import { cp, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  after,
  form,
  lines,
  pseudoRandom,
  startNode,
  temporaryDirectory,
  until
} from '@ipfs-cluster/testing/ipfs-node/support'
import type { TestNode } from '@ipfs-cluster/testing/ipfs-node/support'
import { expect, it, jest } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { Repo } from '../../src/repo/repo.ts'
import { Stamp } from '../../src/repo/stamp.ts'

async function add({ post }: TestNode, seed: number): Promise<string> {
  const [added] = await lines(await post('add?progress=false', { body: form({ f: pseudoRandom(2000, seed) }) }))
  return String(added?.['Hash'])
}

async function collectGarbage({ post }: TestNode): Promise<string> {
  return (await post('repo/gc')).text()
}

async function has({ post }: TestNode, cid: string): Promise<boolean> {
  return (await post(`block/stat?offline=true&arg=${cid}`)).ok
}

/** @returns a function that rolls the directory back */
async function snapshot(directory: string): Promise<() => Promise<void>> {
  const copy = await temporaryDirectory()
  await cp(directory, copy, { recursive: true })
  return () => rm(directory, { recursive: true }).then(() => cp(copy, directory, { recursive: true }))
}

it('refuses a Kubo repository without writing to it', async () => {
  const repo = await temporaryDirectory()
  await writeFile(join(repo, 'datastore_spec'), '{}')
  await expect(startNode({ repo })).rejects.toThrow('is a Kubo repository')
  expect(await readdir(repo)).toEqual(['datastore_spec'])
})

it('prints a command that accepts the loss of the blocks, whatever their path', async () => {
  const repo = join(await temporaryDirectory(), "the peer's $repo")
  await (await startNode({ repo })).node.stop()
  await rm(join(repo, 'blocks'), { recursive: true })
  const refusal = await startNode({ repo }).then(() => '', String)
  expect(await readdir(repo)).not.toContain('blocks')
  execSync(refusal.split('run: ')[1]!)
  expect(await collectGarbage(await startNode({ repo }))).toBe('')
})

it('keeps the blocks that a snapshot of the running index lacks, until a newer pinset is back', async () => {
  const first = await startNode()
  const { repo } = first
  const old = await add(first, 1)
  const removed = await add(first, 2)
  const rollBack = await snapshot(join(repo, 'index'))
  await first.post(`pin/rm?arg=${removed}`)
  await collectGarbage(first)
  await first.node.stop()
  const second = await startNode({ repo })
  const recent = await add(second, 3)
  await second.node.stop()
  await rollBack()

  const settledPins = jest.fn(async () => [CID.parse(recent)])
  const third = await startNode({ repo })
  expect(await collectGarbage(third)).toContain(`run: rm ${repo}/restored`)
  await third.post(`pin/add?arg=${recent}`)
  await third.node.stop()
  const node = await startNode({ repo, settledPins })
  await until(async () => (await collectGarbage(node)) === '')
  expect([await has(node, old), await has(node, removed), await has(node, recent)]).toEqual([true, false, true])
})

it('does not resume garbage collection for a pinset that is as old as the index', async () => {
  const first = await startNode()
  const old = await add(first, 1)
  const rollBack = await snapshot(join(first.repo, 'index'))
  const recent = await add(first, 2)
  await first.node.stop()
  await rollBack()
  const settledPins = jest.fn(async () => [CID.parse(old)])
  const node = await startNode({ repo: first.repo, settledPins })
  await until(() => settledPins.mock.calls.length > 1)
  expect(await collectGarbage(node)).toContain('garbage collection refused')
  expect(await has(node, recent)).toBe(true)
})

async function openStamp(): Promise<{ repo: Repo; stamp: Stamp }> {
  const repo = await Repo.open(await temporaryDirectory(), { profile: 'offline', log: () => {} })
  after(() => repo.close())
  return { repo, stamp: new Stamp(repo.database, repo.blocksPath, repo.config.Identity.PeerID) }
}

it('accepts the stamp after a renewal that was interrupted at any step', async () => {
  const { repo, stamp } = await openStamp()
  const obstacle = join(repo.blocksPath, 'stamp.tmp')
  await mkdir(obstacle)
  await expect(stamp.renew()).rejects.toThrow('EISDIR')
  expect(await stamp.check()).toBe(true)
  await rm(obstacle, { recursive: true })
  const write = repo.database.write.bind(repo.database)
  jest.spyOn(repo.database, 'write').mockImplementationOnce(write).mockRejectedValueOnce(new Error('crash'))
  await expect(stamp.renew()).rejects.toThrow('crash')
  expect(await stamp.check()).toBe(true)
})

it('does not stamp a directory that was replaced while the node runs', async () => {
  const { repo, stamp } = await openStamp()
  await writeFile(join(repo.blocksPath, 'stamp'), 'other node')
  await expect(stamp.renew()).rejects.toThrow('unmounted or replaced')
  expect(await readFile(join(repo.blocksPath, 'stamp'), 'utf8')).toBe('other node')
})

it('renews the key when the owner changes, and keeps the blocks and pins', async () => {
  const first = await startNode()
  const { repo } = first
  const cid = await add(first, 1)
  await first.node.stop()
  const ids = [first.node.peerId]
  for (const owner of ['a', 'a', 'b', undefined, 'b', 'c']) {
    const next = await startNode({ repo, owner })
    ids.push(next.node.peerId)
    expect(await collectGarbage(next)).toBe('')
    expect(await has(next, cid)).toBe(true)
    await next.node.stop()
  }
  expect(ids.map((id) => ids.indexOf(id))).toEqual([0, 0, 0, 3, 3, 3, 6])
})
