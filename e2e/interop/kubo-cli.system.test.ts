import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { mkdirSync, readdirSync, readFileSync, readlinkSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ipfsNode } from '@ipfs-cluster/ipfs-node'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { runProgram } from '../harness/process.ts'
import type { Outcome } from '../harness/process.ts'
import { proxyPort } from '../cluster/proxy.shared.ts'

needs('kubo', 'namespaces').describe("Kubo's command line with the embedded node", () => {
  const directory = temporaryDirectory()
  const cluster = new TestCluster()
  const addresses = { node: '', proxy: '' }
  let node: Awaited<ReturnType<typeof ipfsNode>>

  beforeAll(async () => {
    node = await ipfsNode({
      repo: join(directory.path, 'repo'),
      profile: 'offline',
      api: '/ip4/127.0.0.1/tcp/0',
      gateway: '',
      swarm: []
    })
    const peer = await cluster.add(undefined, { ipfsPort: Number(node.apiMultiaddr.split('/').at(-1)) })
    addresses.node = node.apiMultiaddr
    addresses.proxy = `/ip4/127.0.0.1/tcp/${proxyPort(peer)}`
  })
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]()
    await node.stop()
    directory[Symbol.dispose]()
  })

  describe.each(['node', 'proxy'] as const)('at the %s', (api) => {
    const ipfs = (...args: string[]): Promise<Outcome> =>
      runProgram(pathOf('kubo'), ['--api', addresses[api], ...args], { env: { HOME: directory.path } })

    it('gets a nested directory', async () => {
      const [source, output] = [join(directory.path, `${api}-in`), join(directory.path, `${api}-out`)]
      const deep = join('sub', 'ä'.repeat(70), 'x'.repeat(120))
      mkdirSync(join(source, deep, 'empty'), { recursive: true })
      writeFileSync(join(source, deep, 'file'), 'content')
      symlinkSync(`${deep}/file`, join(source, 'link'))
      const cid = (await ipfs('add', '-r', '-Q', source)).stdout.trim()
      expect(await ipfs('get', '--progress=false', '-o', output, cid)).toMatchObject({ code: 0, stderr: '' })
      expect(readdirSync(output, { recursive: true }).sort()).toEqual(readdirSync(source, { recursive: true }).sort())
      expect(readlinkSync(join(output, 'link'))).toBe(`${deep}/file`)
      expect(readFileSync(join(output, 'link'), 'utf8')).toBe('content')
    })

    it('refuses names that are not UTF-8, instead of merging their files', async () => {
      const source = join(directory.path, `${api}-latin1`)
      mkdirSync(source)
      for (const byte of [0xe8, 0xe9]) writeFileSync(Buffer.from([...Buffer.from(`${source}/caf`), byte]), String(byte))
      expect(await ipfs('add', '-r', '-Q', source)).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('not valid UTF-8')
      })
    })
  })
})
