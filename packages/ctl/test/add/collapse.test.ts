/** Content that compresses to under the peer's threshold is guarded by the size of its plaintext. */
import { randomUUID } from 'node:crypto'
import { cpSync, rmSync } from 'node:fs'
import { beforeEach, describe, expect, it } from '@jest/globals'
import { ServedContent } from '../served-content.ts'
import { Machine, outcome } from '../trust/machine.ts'

const served = new ServedContent()

const DUMP = 'INSERT INTO t VALUES (1);\n'.repeat(40_001)
const FAILED = '-- the dump has failed\n'
const REFUSED = { ...outcome(4, 'the content has 23 bytes, under a tenth of the 1.04 MB of version 1-'), stdout: '' }

let alias: string
let machine: Machine
beforeEach(async () => {
  alias = `a${randomUUID()}`
  machine = new Machine(served, 'laptop', alias)
  await machine.succeed('key add')
})

const versions = async (name = alias): Promise<number> => (await served.peer.cluster.aliases.get(name)).versions.length

describe.each([
  ['a stream', '-'],
  ['a file', '~/tree/dump'],
  ['a directory', '--archive ~/tree']
])('%s', (_, source) => {
  function dump(content: string, flags = ''): ReturnType<Machine['run']> {
    machine.write({ dump: content })
    return machine.run(`add --encrypt -Q --wait --alias NAME --source job ${flags} ${source}`, content)
  }

  it('is refused, also in a dry run and on a new machine, until its size is confirmed', async () => {
    expect(await dump(DUMP)).toMatchObject({ status: 0 })
    expect(served.traffic.requests.join()).not.toContain(String(DUMP.length))
    expect(await dump(FAILED)).toMatchObject(REFUSED)
    expect(await dump(FAILED, '--dry-run')).toMatchObject({ status: 4 })
    for (const path of ['.cache', '.config/ipfs-cluster-ctl/aliases.json'])
      rmSync(machine.at(path), { recursive: true })
    expect(await dump(FAILED)).toMatchObject(REFUSED)
    expect(await versions()).toBe(1)

    expect(await dump(FAILED, '--allow-shrink')).toMatchObject({ status: 0 })
    expect(await dump('-- small again')).toMatchObject({ status: 0 })
  })
})

describe('a token that cannot read content, on a new machine for each run', () => {
  let token: string
  let name: string
  beforeEach(async () => {
    const owner = await served.peer.user()
    name = `${owner.name}:${alias}`
    ;({ token } = await served.peer.cluster.access.createToken({ user: owner.name, scope: 'deploy' }))
  })

  function dump(content: string, flags = ''): ReturnType<Machine['run']> {
    const container = new Machine(served, randomUUID(), alias, { CLUSTER_TOKEN: token })
    cpSync(machine.keyFile, container.keyFile)
    return container.run(`add --encrypt -Q --wait --alias NAME --source job ${flags} -`, content)
  }

  it('is refused until its size is confirmed', async () => {
    expect(await dump(DUMP)).toMatchObject({ status: 0 })
    expect(await dump(FAILED)).toMatchObject(REFUSED)
    expect(await versions(name)).toBe(1)
    expect(await dump(FAILED, '--allow-shrink')).toMatchObject({ status: 0 })
    const again = await dump('-- small again')
    expect(again.status).toBe(0)
    expect(again.stderr).not.toContain('collapsed')
  })

  it('shows the peer neither the size nor whether it has changed', async () => {
    for (const content of [FAILED, FAILED, DUMP]) await dump(content)
    const sizes = (await served.peer.cluster.aliases.get(name)).versions.map((each) => each.encryptedSize)
    expect(new Set(sizes).size).toBe(3)
    expect(sizes.map((each) => each?.length)).toEqual([48, 48, 48])
  })

  it.each([
    ['lacks the size', '"other":"'],
    ['has changed the size', '"encrypted_size":"AAAA']
  ])('warns if the peer %s', async (_, replacement) => {
    await dump(DUMP)
    served.tamper = (body, url) =>
      url.startsWith('/aliases/') ? Buffer.from(String(body).replace(/"encrypted_size":"..../, replacement)) : body
    expect(await dump(DUMP)).toMatchObject(outcome(0, 'cannot check whether the content has collapsed'))
  })
})

it('guards the job of a token that cannot read content, also after an edit', async () => {
  const owner = await served.peer.user()
  const { token } = await served.peer.cluster.access.createToken({ user: owner.name, scope: 'deploy' })
  const server = new Machine(served, 'server', alias, { CLUSTER_TOKEN: token })
  const desktop = new Machine(served, 'desktop', alias, { CLUSTER_TOKEN: owner.token })
  for (const each of [server, desktop]) cpSync(machine.keyFile, each.keyFile)
  const job = 'add --encrypt -Q --wait --alias NAME'
  server.write({ dump: DUMP })
  await server.succeed(`${job} -r ~/tree`)
  server.write({ dump: FAILED })
  expect(await server.run(`${job} -r ~/tree`)).toMatchObject(REFUSED)
  await desktop.succeed('alias put --wait NAME/note -', 'note')
  const edited = (await served.peer.cluster.aliases.get(`${owner.name}:${alias}`)).cid
  expect(await server.run(`${job} --if ${String(edited)} -r ~/tree`)).toMatchObject(outcome(4, '1.04 MB of version 2-'))
})

it('compares with the version that an edit has left', async () => {
  const job = 'add --encrypt -Q --wait --alias NAME -r'
  machine.write({ dump: DUMP, note: 'note' })
  await machine.succeed(`${job} ~/tree`)
  await machine.succeed('alias rm --wait NAME/dump')
  await machine.succeed('get -o ~/out @NAME')
  await machine.succeed(`${job} ~/out`)
})
