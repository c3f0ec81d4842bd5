import { afterAll, expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Outcome } from '../harness/process.ts'
import { runProgram } from '../harness/process.ts'

const KINDS = [
  ['--datastore', 'leveldb'],
  ['--datastore', 'pebble'],
  ['--datastore', 'badger'],
  ['--datastore', 'badger3'],
  ['--consensus', 'raft']
] as const

needs('go-release').describe('the configuration of a peer', () => {
  const goBins = pathOf('go-release')
  const directory = temporaryDirectory()
  let namespace: Namespace

  afterAll(async () => {
    await namespace[Symbol.asyncDispose]()
    directory[Symbol.dispose]()
  })

  async function service(bins: string, place: string, ...words: string[]): Promise<Outcome> {
    namespace ??= await Namespace.open()
    return await runProgram(join(bins, 'ipfs-cluster-service'), ['-c', place, ...words], {
      env: { HOME: directory.path },
      prefix: namespace.prefix
    })
  }

  const textOf = (place: string): string => readFileSync(join(place, 'service.json'), 'utf8')

  it.each(KINDS)('from the Go release round-trips without warnings: %s %s', async (...words) => {
    const place = join(directory.path, `go-${words[1]}`)
    expect((await service(goBins, place, 'init', ...words)).code).toBe(0)
    expect(await service(OUR_BINS, place, 'config', 'validate')).toMatchObject({
      code: 0,
      stdout: `${join(place, 'service.json')} is valid\n`
    })
    expect((await service(OUR_BINS, place, 'config', 'show', '--secrets')).stdout).toBe(`${textOf(place)}\n`)
  })

  it.each([...KINDS, ['--embedded-ipfs', '--randomports']])(
    'from this implementation is accepted by the Go release: %s %s',
    async (...words) => {
      const place = join(directory.path, `ours${words.join('')}`)
      expect((await service(OUR_BINS, place, 'init', ...words)).code).toBe(0)
      const { code, stdout, stderr } = await service(goBins, place, 'state', 'export')
      expect({ code, stdout }).toEqual({ code: 0, stdout: '' })
      expect(stderr).toContain('state successfully exported')
    }
  )
})
