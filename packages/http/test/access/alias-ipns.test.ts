import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { Readable } from 'node:stream'
import { ipfsHttp } from '@ipfs-cluster/core/ipfs'
import type { IpnsRouting } from '@ipfs-cluster/core/ipfs'
import type { PeerInit } from '@ipfs-cluster/core'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import type { Session } from '@ipfs-cluster/testing/http/access/served-peer'
import { until } from '@ipfs-cluster/testing/until'
import { describe, expect, it } from '@jest/globals'
import { generateKeyPair, privateKeyFromProtobuf, privateKeyToProtobuf } from '@libp2p/crypto/keys'
import { createIPNSRecord, marshalIPNSRecord, unmarshalIPNSRecord } from 'ipns'

/** Keeps the last record of each name, so that it shows any attempt to go back. */
const network = new Map<string, Uint8Array>()
const unreachable = new Set<string>()
const ipns: IpnsRouting = {
  get: async (name) => network.get(name),
  async put(name, record) {
    if (unreachable.has(name)) throw new Error('no DHT server')
    network.set(name, record)
  }
}

function servedWith({
  ipnsLifetime,
  ...settings
}: Pick<PeerInit, 'facts'> & { ipnsLifetime?: number } = {}): ServedPeer {
  const configure = (init: PeerInit): PeerInit => ({
    ...init,
    ...settings,
    // The health checks have no result before two pings.
    cluster: { ...init.cluster, monitorPingInterval: 500, ipnsLifetime },
    overrides: { ...init.overrides, ipfs: (components) => Object.assign(ipfsHttp(init.ipfsHttp)(components), { ipns }) }
  })
  return new ServedPeer({}, { trashRetention: 3_600_000, configure })
}

const served = servedWith()
const rebuilt = servedWith({ ipnsLifetime: 10_000 })
const closed = servedWith({ facts: { configured: { isPrivate: true } } })

const base64 = (bytes: Uint8Array | string): string => Buffer.from(bytes).toString('base64')
const recordOf = (name: string) => (network.has(name) ? unmarshalIPNSRecord(network.get(name)!) : undefined)
const resolvesTo = (name: string, cid: string) => until(() => recordOf(name)?.value === `/ipfs/${cid}`)

/** Requests for an alias. */
function aliasOf(session: Session, alias: string = randomUUID()) {
  const url = `/aliases/${alias}`
  const show = async () => (await session.rest(`GET ${url}`)).lines[0]
  return {
    alias,
    url,
    show,
    async deploy(content: string = randomUUID()): Promise<string> {
      const { cid } = (await session.add(content, `alias=${alias}`)).lines.at(-1)
      await until(async () => (await show()).cid === cid)
      return cid
    },
    import: (key: string) => session.rest(`PUT ${url}/ipns`, { key }),
    publish: async (key?: string): Promise<string> =>
      (await session.rest(`PUT ${url}/ipns`, { key })).lines[0].ipns.name,
    cancel: () => session.rest(`DELETE ${url}/ipns`),
    export: () => session.rest(`POST ${url}/ipns/export`)
  }
}

async function published(session: Session = served.root) {
  const alias = aliasOf(session)
  const cid = await alias.deploy()
  const name = await alias.publish()
  await until(async () => (await alias.show()).ipns.expires !== undefined)
  return { ...alias, cid, name, key: (await alias.export()).lines[0].key as string }
}

/** Publishes as another node would. */
async function publishElsewhere(key: string, name: string, sequence: bigint): Promise<void> {
  const privateKey = privateKeyFromProtobuf(Buffer.from(key, 'base64'))
  network.set(name, marshalIPNSRecord(await createIPNSRecord(privateKey, '/ipfs/bafkqaaa', sequence, 60_000)))
}

async function restore(peer: ServedPeer, backup: string, users?: string[]) {
  const lines = backup.trimEnd().split('\n')
  const input = Readable.from(lines.map((text, i) => ({ number: i + 1, text })))
  return Array.fromAsync(peer.cluster.backup.restore(input, { users }))
}

const backUp = async (session = served.root): Promise<string> => (await session.rest('GET /backup')).text

describe('the record', () => {
  it('follows the current version with rising numbers, but not a pending one', async () => {
    const { name, cid, url, deploy } = await published()
    const first = recordOf(name)!
    expect(first).toMatchObject({ value: `/ipfs/${cid}`, ttl: 60_000_000_000n })
    await resolvesTo(name, await deploy())
    const second = recordOf(name)!
    await served.root.rest(`POST ${url}/rollback`)
    await resolvesTo(name, cid)
    expect([second.sequence > first.sequence, recordOf(name)!.sequence > second.sequence]).toEqual([true, true])
    const target = 'bafkreifzjut3te2nhyekklss27nh3k72ysco7y32koao5eei66wof36n5e'
    expect((await served.root.rest(`PUT ${url}`, { target })).lines[0].versions[0].state).toBe('pending')
    expect(unmarshalIPNSRecord((await served.cluster.aliases.ipnsRecord(name))!).value).toBe(`/ipfs/${cid}`)
  })

  it('is renewed with the same number', async () => {
    const { name } = await published(rebuilt.root)
    const { validity, sequence } = recordOf(name)!
    await until(() => recordOf(name)!.validity > validity)
    expect(recordOf(name)!.sequence).toBe(sequence)
  })

  it('overtakes any number that the network has for an imported key', async () => {
    const { key, name, cancel } = await published()
    await cancel()
    await publishElsewhere(key, name, 2n ** 63n)
    const other = aliasOf(served.root)
    const cid = await other.deploy()
    expect(await other.publish(key)).toBe(name)
    await resolvesTo(name, cid)
    expect(recordOf(name)!.sequence).toBe(2n ** 63n + 1n)
  })

  it('fails a health check until it is published', async () => {
    const { name, deploy, show } = await published()
    const check = async () => (await served.cluster.members.healthChecks()).find((each) => each.name === 'ipns')
    unreachable.add(name)
    const cid = await deploy()
    await until(async () => (await show()).ipns.error === 'no DHT server')
    await until(async () => (await check())?.text.includes('cannot be published (no DHT server)') === true)
    unreachable.clear()
    await resolvesTo(name, cid)
    await until(async () => (await show()).ipns.error === undefined)
  })

  it('stays inside a private cluster', async () => {
    const { name, show } = await published(closed.root)
    expect((await show()).ipns.local).toBe(true)
    expect([network.has(name), (await closed.cluster.aliases.ipnsRecord(name)) !== undefined]).toEqual([false, true])
  })
})

describe('the key', () => {
  it('is in no listing, no audit entry, and no backup of a read-only token', async () => {
    const { key, url, name } = await published()
    const partial = await backUp(await served.user({ role: 'admin' }, { scope: 'read-only' }))
    expect(partial).toContain('the IPNS keys of the aliases are missing')
    const listings = await Promise.all(
      ['/aliases', url].map(async (path) => (await served.root.rest(`GET ${path}`)).text)
    )
    expect(listings).toEqual([expect.stringContaining(name), expect.stringContaining(name)])
    expect([partial, ...listings, JSON.stringify(served.audited)].filter((text) => text.includes(key))).toEqual([])
    expect(served.audited).toContainEqual(expect.objectContaining({ operation: 'export-ipns-key', status: 200 }))
    expect(await backUp()).toContain(key)
  })

  it('is refused to writers of the alias and to operators', async () => {
    const owner = await served.user()
    const writer = await served.user()
    const operator = await served.user({ role: 'operator' })
    const { alias, url, key } = await published(owner)
    await owner.rest(`PUT ${url}/shares/${writer.name}`, { write: true })
    for (const session of [writer, operator]) {
      const other = aliasOf(session, `${owner.name}:${alias}`)
      const results = [await other.export(), await other.import(key), await other.cancel()]
      expect(results.map(({ status }) => status)).toEqual([403, 403, 403])
    }
    expect((await aliasOf(served.root, `${owner.name}:${alias}`).export()).lines[0].key).toBe(key)
  })

  it('belongs to one alias at a time, and survives a cancellation', async () => {
    const first = await published()
    const second = await published(await served.user())
    expect((await second.import(first.key)).text).toContain('another alias is published with this key')
    const pem = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' })
    expect((await first.import(base64(pem))).text).toContain('the alias is published with another key')
    expect((await first.cancel()).lines[0].ipns).toBeUndefined()
    expect(await served.cluster.aliases.ipnsRecord(first.name)).toBeUndefined()
    expect(await first.publish()).toBe(first.name)

    const backup = await backUp()
    await first.cancel()
    const replacement = await first.publish(base64(pem))
    await restore(served, backup)
    expect((await first.show()).ipns.name).toBe(replacement)
    expect(await served.cluster.aliases.ipnsRecord(first.name)).toBeUndefined()
  })

  it('must be a complete Ed25519 key', async () => {
    const alias = aliasOf(await served.user())
    await alias.deploy()
    const own = await generateKeyPair('Ed25519')
    const victim = await generateKeyPair('Ed25519')
    const forged = Buffer.concat([privateKeyToProtobuf(own).subarray(0, -32), victim.publicKey.raw])
    const ecdsa = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ type: 'pkcs8', format: 'pem' })
    for (const [key, problem] of [
      [forged, 'does not belong to its private key'],
      [privateKeyToProtobuf(await generateKeyPair('secp256k1')), 'its type is secp256k1'],
      [ecdsa, 'its type is ec,'],
      ['text', 'it is malformed'],
      ['', 'key is empty']
    ] as const)
      expect(await alias.import(base64(key))).toMatchObject({ status: 400, text: expect.stringContaining(problem) })
    expect((await alias.export()).status).toBe(404)
  })
})

describe('the name', () => {
  it('returns from the trash with its alias, but not with a new one', async () => {
    const { name, cid, url, show, deploy } = await published()
    await served.root.rest(`DELETE ${url}`)
    expect(await served.cluster.aliases.ipnsRecord(name)).toBeUndefined()
    await served.root.rest(`POST /trash/${cid}/restore`)
    expect((await show()).ipns.name).toBe(name)
    await served.root.rest(`DELETE ${url}`)
    await deploy()
    expect((await show()).ipns).toBeUndefined()
  })

  it('is not given to an unpublished alias of the same name by a restore', async () => {
    const { name, alias, cid } = await published()
    const namesake = aliasOf(rebuilt.root, alias)
    await namesake.deploy()
    const backup = (await backUp()).split('\n')
    const own = backup.filter((line, i) => i === 0 || line.includes(name) || line.startsWith('{"sha256"'))
    expect(await restore(rebuilt, own.join('\n'))).toContainEqual(
      expect.objectContaining({ subject: `ipns-key:${name}`, reason: expect.stringContaining('unpublished alias') })
    )
    expect([(await namesake.show()).ipns, recordOf(name)?.value]).toEqual([undefined, `/ipfs/${cid}`])
    expect(await namesake.publish()).toBe(name)
  })

  it('keeps its key in a restore after its user was removed', async () => {
    const user = await served.user()
    const { alias, key } = await published(user)
    await served.root.rest(`DELETE /users/${user.name}`)
    await restore(rebuilt, await backUp(), [user.name])
    expect((await aliasOf(rebuilt.root, `${user.name}:${alias}`).export()).lines[0].key).toBe(key)
  })

  it('does not go back after a restore, and follows the next deployment', async () => {
    const user = await served.user()
    const { name, alias, deploy } = await published(user)
    const content = randomUUID()
    await resolvesTo(name, await deploy(content))
    const backup = await backUp()
    const later = await deploy()
    await resolvesTo(name, later)

    await rebuilt.root.add(content)
    await served.root.rest(`DELETE /users/${user.name}?unpin=true`)
    expect(await served.cluster.aliases.ipnsRecord(name)).toBeUndefined()
    await restore(rebuilt, backup, [user.name])
    const restored = aliasOf(rebuilt.root, `${user.name}:${alias}`)
    await until(async () => String((await restored.show()).ipns.error).includes('has a newer record'))
    expect(recordOf(name)?.value).toBe(`/ipfs/${later}`)
    await resolvesTo(name, await restored.deploy())
  })
})
