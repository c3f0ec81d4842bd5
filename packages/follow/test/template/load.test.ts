import { once } from 'node:events'
import { mkdir, readFile, stat, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { describe, expect, it } from '@jest/globals'
import { formatServiceConfig } from '@ipfs-cluster/config'
import { baseConfig } from '../../src/settings.ts'
import { saveCopy, loadTemplate } from '../../src/template/load.ts'
import { temporaryFollower } from '../temporary.ts'

const GOOD = formatServiceConfig(baseConfig())

/** A web server with a fixed response. */
async function serve(answer: { status: number; text: string }): Promise<AsyncDisposable & { url: string }> {
  const server = createServer((_, response) => response.writeHead(answer.status).end(answer.text))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const close = async (): Promise<void> => {
    server.closeAllConnections()
    await new Promise((resolve) => server.close(resolve))
  }
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`, [Symbol.asyncDispose]: close }
}

describe('the published configuration', () => {
  it('is fetched, and saved for its owner only', async () => {
    await using place = await temporaryFollower()
    await using server = await serve({ status: 200, text: GOOD })
    await mkdir(place.directory.path)
    const template = await loadTemplate(place.directory, server.url)
    expect(template.stale).toBeUndefined()
    await saveCopy(place.directory, template)
    expect(await readFile(place.directory.template, 'utf8')).toBe(GOOD)
    expect((await stat(place.directory.template)).mode & 0o777).toBe(0o600)
  })

  it.each([
    ['is not there any more', 404, 'missing'],
    ['is not JSON any more', 200, 'nope'],
    ['is for Raft now', 200, JSON.stringify({ ...(JSON.parse(GOOD) as object), consensus: { raft: {} } })],
    ['leads elsewhere', 200, '{"source": "http://127.0.0.1:1/"}']
  ])('falls back to the cache when it %s', async (_, status, text) => {
    await using place = await temporaryFollower()
    await using server = await serve({ status, text })
    await mkdir(place.directory.path)
    await expect(loadTemplate(place.directory, server.url)).rejects.toMatchObject({ code: 'ERR_CONFIG' })
    await writeFile(place.directory.template, GOOD)
    const template = await loadTemplate(place.directory, server.url)
    expect(template.stale).toMatchObject({ reason: { code: 'ERR_CONFIG' } })
    expect(template.stale?.since.getTime()).toBeGreaterThan(0)
    expect(formatServiceConfig(template.config)).toBe(GOOD)
    // The copy is unchanged.
    await saveCopy(place.directory, template)
    expect(await readFile(place.directory.template, 'utf8')).toBe(GOOD)
  })

  it('cannot choose paths outside the directory', async () => {
    const { cluster, ...rest } = JSON.parse(GOOD) as { cluster: object }
    const text = JSON.stringify({
      ...rest,
      cluster: { ...cluster, peerstore_file: '/tmp/elsewhere' },
      datastore: { leveldb: { folder: '../../other' } }
    })
    await using place = await temporaryFollower()
    await using server = await serve({ status: 200, text })
    const { config } = await loadTemplate(place.directory, server.url)
    expect(config.cluster.peerstoreFile).toBe('')
    expect(config.datastore.leveldb?.folder).toBe('leveldb')
  })

  it('falls back to the cache if the source is unreachable', async () => {
    await using place = await temporaryFollower()
    await mkdir(place.directory.path)
    await writeFile(place.directory.template, GOOD)
    const { stale } = await loadTemplate(place.directory, 'http://127.0.0.1:1/')
    expect(stale?.reason).toMatchObject({ message: expect.stringContaining('could not fetch configuration') })
    await writeFile(place.directory.template, 'damaged')
    await expect(loadTemplate(place.directory, 'http://127.0.0.1:1/')).rejects.toThrow('could not fetch configuration')
  })

  it('may be the service.json of the follower itself', async () => {
    await using place = await temporaryFollower()
    await mkdir(place.directory.path)
    await writeFile(place.directory.service, GOOD)
    expect(formatServiceConfig((await loadTemplate(place.directory, '')).config)).toBe(GOOD)
  })

  it('is not fetched any further after an abort', async () => {
    await using place = await temporaryFollower()
    const asked = AbortSignal.abort(new Error('asked to stop'))
    await expect(loadTemplate(place.directory, 'http://127.0.0.1:1/', { signal: asked })).rejects.toThrow(
      'asked to stop'
    )
  })
})
