import { testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { defaultPinOptions } from '@ipfs-cluster/api'
import { createIdentity, parseServiceConfig } from '@ipfs-cluster/config'
import type { ServiceConfig } from '@ipfs-cluster/config'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createPeer, loadPlugins, peerInitFromConfig } from '../../src/peer/index.ts'
import type { Peer } from '../../src/peer/index.ts'

const docs = await readFile(new URL('../../../../docs/how-to/embedding.md', import.meta.url), 'utf8')

/** Code blocks of one language in the documentation. */
function blocks(language: string): string[] {
  return [...docs.matchAll(new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, 'gs'))].map(([, text]) => text ?? '')
}

function configWith(sections: object): ServiceConfig {
  const cluster = { listen_multiaddress: '/ip4/127.0.0.1/tcp/0' }
  // Nothing listens on port 1.
  const ipfs = { ipfshttp: { node_multiaddress: '/ip4/127.0.0.1/tcp/1' } }
  return parseServiceConfig(JSON.stringify({ cluster, ipfs_connector: ipfs, ...sections }), 'service.json')
}

let directory: string
let peer: Peer | undefined

beforeEach(async () => {
  directory = await temporaryDirectory()
})
afterEach(async () => {
  await peer?.stop()
  peer = undefined
  await removeDirectory(directory)
})

async function startWith(config: ServiceConfig): Promise<Peer> {
  await mkdir(join(directory, 'leveldb'))
  const identity = await createIdentity()
  const { connections: _, ...init } = peerInitFromConfig(config, {
    identity,
    directory,
    location: join(directory, 'leveldb')
  })
  peer = createPeer({ ...init, overrides: await loadPlugins(config, { directory }) })
  await peer.start()
  return peer
}

const one = { ...defaultPinOptions(), replicationFactorMin: 1, replicationFactorMax: 1 }

describe('plugins in service.json', () => {
  it('run as documented', async () => {
    for (const block of blocks('js')) {
      const [, name = ''] = /^\/\/ (\S+)/.exec(block) ?? []
      await writeFile(join(directory, name), block)
    }
    const [sections = ''] = blocks('json')
    const { cluster } = await startWith(configWith(JSON.parse(sections) as object))
    const usual = { ...one, userAllocations: [] }
    await until('the metrics have arrived', () =>
      cluster.pin(testCid(1), usual).then(
        () => true,
        () => false
      )
    )
    expect(cluster.metrics.latest('load')).toMatchObject([
      { name: 'load', value: expect.stringMatching(/^\d+\.\d\d$/) }
    ])
    const here = await cluster.pin(testCid(2), { ...one, metadata: { region: 'eu' } })
    expect(here.allocations).toEqual([cluster.peerId])
    const elsewhere = cluster.pin(testCid(3), { ...one, metadata: { region: 'us' } })
    await expect(elsewhere).rejects.toMatchObject({ code: 'ERR_NOT_ENOUGH_PEERS' })
  })

  it('that fail only fail the pin', async () => {
    await writeFile(join(directory, 'bad.mjs'), 'export const allocator = () => () => ({ allocate: () => ["nobody"] })')
    const { cluster } = await startWith(configWith({ allocator: { plugin: { module: 'bad.mjs' } } }))
    await expect(cluster.pin(testCid(1), one)).rejects.toMatchObject({
      code: 'ERR_PLUGIN',
      message: 'allocator plugin bad.mjs: the result contains nobody, which is not a member of this cluster'
    })
    expect((await cluster.pin(testCid(1), defaultPinOptions())).allocations).toEqual([])
  })

  it('are not loaded from a remote configuration', async () => {
    const config = configWith({ informer: { plugin: { module: 'any.mjs' } } })
    const place = { directory, source: 'http://127.0.0.1/service.json' }
    await expect(loadPlugins(config, place)).rejects.toMatchObject({
      code: 'ERR_PLUGIN',
      message:
        'informer plugin any.mjs: plugins are not allowed in the remote configuration from http://127.0.0.1/service.json'
    })
  })

  it('are optional', async () => {
    expect(await loadPlugins(configWith({}), { directory })).toEqual({})
  })
})
