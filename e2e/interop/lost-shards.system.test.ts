import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { CodedFile } from '../harness/coded-file.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'

needs('kubo').describe('a Kubo node outside the cluster', () => {
  const kuboBin = pathOf('kubo')
  const directory = temporaryDirectory()
  let namespace: Namespace
  const file = new CodedFile()
  let kubo: Kubo

  beforeAll(async () => {
    namespace = await Namespace.open()
    kubo = await startKubo(kuboBin, directory.path, namespace)
    await file.add(namespace)
    await file.connect(kubo.rpc)
  })
  afterAll(async () => {
    await kubo.stop()
    await file[Symbol.asyncDispose]()
    await namespace[Symbol.asyncDispose]()
    directory[Symbol.dispose]()
  })

  it('reads a file immediately after two shards are lost', async () => {
    await file.loseTwoPeers()
    const answer = await fetch(`${kubo.rpc}/cat?arg=${file.root}`, { method: 'POST' })
    expect(file.content.equals(await answer.bytes())).toBe(true)
  })
})
