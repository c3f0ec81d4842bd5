import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it } from '@jest/globals'
import { chooseNode, gatewayOf, isPrivate, withPrivacy } from '../../src/ipfs/node.ts'
import { baseConfig } from '../../src/settings.ts'
import { temporaryFollower } from '../temporary.ts'

const nobody = { probe: async () => undefined }
const source = 'http://a/b'
const usual = { kind: 'kubo', address: '/ip4/127.0.0.1/tcp/5001', isDetected: true }

describe('the IPFS node of a follower', () => {
  it.each([
    ['private', 'online', {}, 'private'],
    ['loopback', 'online', {}, 'private'],
    ['online', 'private', {}, 'private'],
    ['private', 'offline', {}, 'offline'],
    [undefined, 'online', {}, 'online'],
    ['private', 'online', { CLUSTER_IPFSNODE_PROFILE: 'online' }, 'online']
  ] as const)('combines the published profile %s, its own profile %s and %j to %s', (published, own, env, expected) => {
    const node = baseConfig().ipfsNode!
    const template = { ...baseConfig(), ipfsNode: published && { ...node, profile: published } }
    expect(withPrivacy({ ...node, profile: own }, isPrivate(template), env).profile).toBe(expected)
  })

  it('is the embedded node on free ports if there is no sign of a Kubo', async () => {
    await using place = await temporaryFollower()
    const choices = await Promise.all([1, 2].map(() => chooseNode({ source }, { HOME: place.root }, nobody)))
    const addresses = choices.map((choice) => {
      if (choice.kind !== 'embedded') throw new Error('it is a Kubo')
      expect(choice.isNew).toBe(true)
      expect(gatewayOf(choice.node)).toMatch(/^http:\/\/127\.0\.0\.1:\d+$/)
      return [choice.node.apiMultiaddress, choice.node.gatewayMultiaddress, ...choice.node.swarmMultiaddress]
    })
    expect(new Set(addresses[0])).toHaveProperty('size', 4)
    expect(addresses.flat()).not.toContain('/ip4/127.0.0.1/tcp/5001')
  })

  it('is the Kubo of this machine if there is any sign of one', async () => {
    await using place = await temporaryFollower()
    const env = { HOME: place.root }
    expect(await chooseNode({ source }, env, { probe: async () => 'kubo' })).toEqual(usual)
    expect(await chooseNode({ source }, { ...env, IPFS_PATH: '/nowhere' }, nobody)).toEqual(usual)
    expect(await chooseNode({ source }, { ...env, CLUSTER_IPFSHTTP_PINTIMEOUT: '1m' }, nobody)).toEqual(usual)
    await mkdir(join(place.root, '.ipfs'))
    expect(await chooseNode({ source }, env, nobody)).toEqual(usual)
  })

  it('is the Kubo beside a container, unless the follower has an embedded node or an invitation', async () => {
    await using place = await temporaryFollower()
    const env = { HOME: place.root, container: 'oci' }
    expect(await chooseNode({ source }, env, nobody)).toEqual(usual)
    const saved = { source, ipfsNode: baseConfig().ipfsNode }
    expect(await chooseNode(saved, env, nobody)).toMatchObject({ kind: 'embedded', isNew: false })
    expect(await chooseNode({ source }, env, { ...nobody, isInvited: true })).toMatchObject({ kind: 'embedded' })
    expect(await chooseNode({ source }, env, { probe: async () => 'kubo', isInvited: true })).toEqual(usual)
    expect(await chooseNode({ source }, env, { ...nobody, isInvited: true, hasRun: async () => true })).toEqual(usual)
  })

  it('stays the Kubo of earlier runs, even if there is no sign of it now', async () => {
    await using place = await temporaryFollower()
    const env = { HOME: place.root }
    const hasRun = async (): Promise<boolean> => true
    expect(await chooseNode({ source }, env, { ...nobody, hasRun })).toEqual(usual)
    const besidePeer = { probe: async () => 'embedded' as const }
    expect(await chooseNode({ source }, env, besidePeer)).toMatchObject({ kind: 'embedded' })
    await expect(chooseNode({ source }, env, { ...besidePeer, hasRun })).rejects.toThrow('stores its content in Kubo')
    const switched = await chooseNode({ source }, env, { ...besidePeer, hasRun, mustBeEmbedded: true })
    expect(switched).toMatchObject({ kind: 'embedded' })
  })

  it('is the embedded node of earlier runs, even if there is a Kubo now', async () => {
    const { ipfsNode } = baseConfig()
    const env = { HOME: '/', IPFS_PATH: '/nowhere', CLUSTER_IPFSNODE_PROFILE: 'loopback' }
    expect(await chooseNode({ source, ipfsNode }, env)).toEqual({
      kind: 'embedded',
      isNew: false,
      node: { ...ipfsNode, profile: 'loopback' }
    })
    const disabled = ipfsNode && { ...ipfsNode, enabled: false }
    expect(await chooseNode({ source, ipfsNode: disabled }, {}, nobody)).toEqual({ ...usual, isDetected: false })
  })

  it('is the embedded node on request, even if there is a Kubo', async () => {
    const { ipfsNode } = baseConfig()
    const env = { CLUSTER_IPFSHTTP_NODEMULTIADDRESS: '/ip4/127.0.0.1/tcp/1' }
    const wanted = { mustBeEmbedded: true, probe: async () => 'kubo' as const }
    expect(await chooseNode({ source }, env, wanted)).toMatchObject({ kind: 'embedded', isNew: true })
    const chosen = await chooseNode({ source, ipfsNode }, env, wanted)
    expect(chosen).toEqual({ kind: 'embedded', isNew: false, node: ipfsNode })
  })

  it('is the one in the environment before all others', async () => {
    const env = { CLUSTER_IPFSHTTP_NODEMULTIADDRESS: '/ip4/127.0.0.1/tcp/1' }
    const { ipfsNode } = baseConfig()
    expect(await chooseNode({ source, ipfsNode }, env)).toEqual({
      kind: 'kubo',
      address: '/ip4/127.0.0.1/tcp/1',
      isDetected: false
    })
  })
})
