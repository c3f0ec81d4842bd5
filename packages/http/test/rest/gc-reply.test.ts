import { GlobalRepoGc, joinRepoGc, parseCid, parseJSON } from '@ipfs-cluster/api'
import type { RepoGc } from '@ipfs-cluster/api'
import { PEER } from '@ipfs-cluster/testing/http/fake-cluster'
import { expect, it } from '@jest/globals'
import { gcReply } from '../../src/rest/gc-reply.ts'

const OTHER = '12D3KooWS1U5APEJXHyfunr2rYAeNWYPwm8aTXb1nEXfTBJRM12R'
const keys = Array.from({ length: 3000 }, () => ({ key: parseCid('bafkqabtimvwgy3yk'), error: '' }))
const part = { peer: PEER, peername: 'a "keys":[ b', keys, error: '' }
const PARTS: RepoGc[] = [
  part,
  part,
  part,
  { ...part, keys: [], error: 'the node has stopped' },
  { ...part, peer: OTHER, trash: { pins: 1, bytes: 2 } }
]

async function linesOf(isInParts: boolean): Promise<string[]> {
  let taken = 0
  async function* source(): AsyncGenerator<RepoGc> {
    for (const each of PARTS) {
      taken++
      yield each
    }
  }
  const reply = await gcReply(source(), isInParts)
  expect(taken).toBe(2)
  return reply.kind === 'lines' ? Array.fromAsync(reply.lines as AsyncIterable<string>) : []
}

it('streams a large result as the document of the Go release', async () => {
  expect((await linesOf(false)).join('')).toBe(`${GlobalRepoGc.toText(joinRepoGc(PARTS))}\n`)
})

it('streams it in parts on request', async () => {
  const documents = (await linesOf(true)).map((line) => GlobalRepoGc.fromJSON(parseJSON(line)))
  expect(documents.flatMap(({ peerMap }) => Object.values(peerMap).map((each) => each.keys.length))).toEqual(
    PARTS.map((each) => each.keys.length)
  )
})
