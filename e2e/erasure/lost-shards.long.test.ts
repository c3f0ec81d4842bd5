import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { join } from 'node:path'
import { CodedFile } from '../harness/coded-file.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Peer } from '../harness/peer.ts'

describe('an IPFS node that is not in the cluster', () => {
  const directory = temporaryDirectory()
  const file = new CodedFile()
  let reader: Peer | undefined

  beforeAll(async () => {
    // The node of a peer that is alone.
    reader = await Peer.init({ directory: join(directory.path, 'reader') })
    await reader.start()
    await file.add()
    await file.connect(reader.ipfsRpc)
  })
  afterAll(async () => {
    await reader?.dispose()
    await file[Symbol.asyncDispose]()
    directory[Symbol.dispose]()
  })

  it('serves a file through its gateway immediately after two shards are lost', async () => {
    await file.loseTwoPeers()
    const answer = await fetch(`${reader?.gateway}/ipfs/${file.root}`)
    expect(answer.status).toBe(200)
    expect(file.content.equals(await answer.bytes())).toBe(true)
  })
})
