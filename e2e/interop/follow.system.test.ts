import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Follower } from '../harness/follower.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import type { Peer } from '../harness/peer.ts'
import { pin } from '../harness/pins.ts'
import { templateOf } from '../harness/publisher.ts'
import { until } from '../harness/until.ts'

needs('kubo').describe('a follower that uses Kubo', () => {
  const kuboBin = pathOf('kubo')
  const directory = temporaryDirectory()
  let namespace: Namespace
  let cluster: TestCluster
  let kubo: Kubo
  let trusted: Peer
  let follower: Follower
  let before: string[]

  beforeAll(async () => {
    namespace = await Namespace.open()
    cluster = new TestCluster({ namespace })
    kubo = await startKubo(kuboBin, directory.path, namespace)
    before = await pinsOfKubo()
    trusted = await cluster.add()
    follower = new Follower({ directory: join(directory.path, 'follower'), ipfsPort: kubo.port, namespace })
  })
  afterAll(async () => {
    await follower.dispose()
    await kubo.stop()
    await cluster[Symbol.asyncDispose]()
    await namespace[Symbol.asyncDispose]()
    directory[Symbol.dispose]()
  })

  it('loads its configuration from IPNS and picks up updates on restart', async () => {
    const first = await publish('first')
    const { stdout } = await follower.command('init', '--gateway', `http://127.0.0.1:${kubo.gatewayPort}`, first.name)
    expect(stdout).toContain(`${first.name} will be read from IPFS: /ipns/${first.name}.`)
    await follower.run()
    await pinnedInKubo(first.cid)
    expect((await follower.ctl('id')).stdout).toContain('| first |')
    expect(await follower.stop()).toBe(0)

    const second = await publish('second')
    expect(second.name).toBe(first.name)
    // Kubo remembers what a name led to for a while.
    await until(async () => (await (await fetch(`${kubo.gateway}/ipns/${first.name}`)).text()).includes('second'))
    await follower.run()
    await pinnedInKubo(second.cid)
    expect((await follower.ctl('id')).stdout).toContain('| second |')
    expect(readFileSync(join(follower.home, 'template.json'), 'utf8')).toContain('"second"')
  })

  it("unpins only the cluster's content from Kubo when it leaves", async () => {
    const own = await add('something of its user', '')
    const shared = await add('something of its user and of the cluster', '')
    const direct = await add('something that its user has pinned directly', '&pin=false')
    await rpc(`pin/add?arg=${direct}&recursive=false`)
    for (const cid of [shared, direct]) {
      await pin(trusted, cid)
      await pinnedInKubo(cid)
    }
    await follower.stop()
    const left = await follower.command('leave', '--unpin', '--force')
    expect(left).toMatchObject({ code: 0, stderr: '' })
    expect(await pinsOfKubo()).toEqual([...before, own, shared, direct].sort())
    await runAdvice(left.stdout)
    expect(await pinsOfKubo()).toEqual([...before, own].sort())
  })

  it('prints how to unpin the content if it leaves without --unpin', async () => {
    const kept = await pinsOfKubo()
    const { cid, name } = await publish('third')
    await until(async () => (await (await fetch(`${kubo.gateway}/ipns/${name}`)).text()).includes('third'))
    await follower.command('init', '--gateway', `http://127.0.0.1:${kubo.gatewayPort}`, name)
    await follower.run()
    await pinnedInKubo(cid)
    await follower.stop()
    await runAdvice((await follower.command('leave', '--force')).stdout)
    expect(await pinsOfKubo()).toEqual(kept)
  })

  /** Runs the indented command of an output, with the `ipfs` program of the Kubo. */
  async function runAdvice(output: string): Promise<void> {
    const [command] = /^ {2}.+$/m.exec(output) ?? []
    const api = `/ip4/127.0.0.1/tcp/${kubo.port}`
    const line = command?.replaceAll(' ipfs ', ` ${kuboBin} --api=${api} `) ?? 'false'
    expect(await follower.shell(line)).toMatchObject({ code: 0, stderr: '' })
  }

  /** Publishes a configuration under the name of the Kubo, and has the cluster pin it. */
  async function publish(peername: string): Promise<{ cid: string; name: string }> {
    const template = templateOf(trusted)
    const cid = await add(JSON.stringify({ ...template, cluster: { ...template.cluster, peername } }), '&pin=false')
    const { Name: name } = await rpc<{ Name: string }>(`name/publish?arg=/ipfs/${cid}&allow-offline=true&ttl=1s`)
    expect((await fetch(`${trusted.rest}/pins/${cid}`, { method: 'POST' })).status).toBe(200)
    return { cid, name }
  }

  async function add(text: string, options: string): Promise<string> {
    const body = new FormData()
    body.append('file', new Blob([text]), 'file')
    return (await rpc<{ Hash: string }>(`add?cid-version=1${options}`, body)).Hash
  }

  async function rpc<T>(command: string, body?: FormData): Promise<T> {
    const answer = await fetch(`${kubo.rpc}/${command}`, { method: 'POST', ...(body && { body }) })
    const text = await answer.text()
    if (answer.status !== 200) throw new Error(`${command}: ${text}`)
    return JSON.parse(text) as T
  }

  async function pinsOfKubo(): Promise<string[]> {
    return Object.keys((await rpc<{ Keys: object }>('pin/ls?type=recursive')).Keys).sort()
  }

  async function pinnedInKubo(cid: string): Promise<void> {
    await until(async () => (await follower.pinned()).includes(cid))
    expect((await rpc<{ Keys: object }>(`pin/ls?arg=${cid}`)).Keys).toHaveProperty(cid)
  }
})
