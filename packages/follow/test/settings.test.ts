import { mkdir, readFile, stat, writeFile } from 'node:fs/promises'
import { describe, expect, it } from '@jest/globals'
import { formatServiceConfig } from '@ipfs-cluster/config'
import { baseConfig, readSettings, writeSettings } from '../src/settings.ts'
import { temporaryFollower } from './temporary.ts'

describe('the service.json of a follower', () => {
  it('is that of the Go release, with the embedded IPFS node once it is chosen', async () => {
    await using place = await temporaryFollower()
    await mkdir(place.directory.path)
    await writeSettings(place.directory, { source: 'http://a/b' })
    expect(await readFile(place.directory.service, 'utf8')).toBe('{\n  "source": "http://a/b"\n}')
    expect((await stat(place.directory.service)).mode & 0o777).toBe(0o600)
    expect(await readSettings(place.directory)).toEqual({ source: 'http://a/b' })

    const settings = { source: 'http://a/b', ipfsNode: baseConfig().ipfsNode }
    await writeSettings(place.directory, settings)
    expect(await readSettings(place.directory)).toEqual(settings)
    expect(JSON.parse(await readFile(place.directory.service, 'utf8'))).toMatchObject({
      source: 'http://a/b',
      ipfs_node: { enabled: true, api_multiaddress: '/ip4/127.0.0.1/tcp/5001' }
    })
  })

  it('keeps its other content, since it may be the configuration itself', async () => {
    await using place = await temporaryFollower()
    await mkdir(place.directory.path)
    const text = formatServiceConfig({ ...baseConfig(), ipfsNode: undefined })
    await writeFile(place.directory.service, text)
    await writeSettings(place.directory, { ipfsNode: baseConfig().ipfsNode })
    await writeSettings(place.directory, { listenMultiaddress: ['/ip4/127.0.0.1/tcp/1'] })
    expect(JSON.parse(await readFile(place.directory.service, 'utf8'))).toMatchObject(JSON.parse(text) as object)
    const settings = { source: '', ipfsNode: baseConfig().ipfsNode, listenMultiaddress: ['/ip4/127.0.0.1/tcp/1'] }
    expect(await readSettings(place.directory)).toEqual(settings)
  })

  it('stores the password of the embedded node beside the other options of the connector', async () => {
    await using place = await temporaryFollower()
    await mkdir(place.directory.path)
    const text = formatServiceConfig({ ...baseConfig(), ipfsNode: undefined })
    await writeFile(place.directory.service, text)
    await writeSettings(place.directory, { authSecret: 'bearer:mine' })
    expect(JSON.parse(await readFile(place.directory.service, 'utf8'))).toMatchObject(JSON.parse(text) as object)
    expect(await readSettings(place.directory)).toEqual({ source: '', authSecret: 'bearer:mine' })
  })

  it('keeps unknown fields', async () => {
    await using place = await temporaryFollower()
    await mkdir(place.directory.path)
    const unknown = { later: [1], ipfs_connector: { later: [2], ipfshttp: { later: [3] } } }
    await writeFile(place.directory.service, JSON.stringify(unknown))
    await writeSettings(place.directory, { source: 'http://a/b', authSecret: 'bearer:mine', budget: 1000 })
    expect(JSON.parse(await readFile(place.directory.service, 'utf8'))).toMatchObject(unknown)
  })

  it.each([
    ['has an invalid password', '{"ipfs_connector": {"ipfshttp": {"auth_secret": "unknown:kind"}}}', 'auth_secret'],
    ['is not there', undefined, 'no such file or directory'],
    ['is no JSON', '{nope', 'service.json: '],
    ['is no object', '[]', 'is not a JSON object'],
    ['names an address that is none', '{"source": "a", "ipfs_node": {"api_multiaddress": "x"}}', 'ipfs_node'],
    ['listens at an address that is none', '{"source": "a", "listen_multiaddress": ["x"]}', 'listen_multiaddress']
  ])('is refused when it %s', async (_, text, reason) => {
    await using place = await temporaryFollower()
    await mkdir(place.directory.path)
    if (text !== undefined) await writeFile(place.directory.service, text)
    await expect(readSettings(place.directory)).rejects.toThrow(reason)
  })
})
