import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathOf } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Follower } from '../harness/follower.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { ctl, OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { pin, pinnedCids } from '../harness/pins.ts'
import { childOf } from '../harness/processes.ts'
import { Publisher, templateOf } from '../harness/publisher.ts'
import { SmallDisk } from '../harness/small-disk.ts'
import { until } from '../harness/until.ts'

const SERVER = '10.0.0.1'
const FILE_SIZE = 200_000
const STEP_TIMEOUT = 240_000
const EVERYWHERE = { 'replication-min': '-1', 'replication-max': '-1' }

/** Declares the story of a volunteer with an embedded node, whose organizer runs these programs. Each step needs the last. */
export function volunteerWeek(bins: string): void {
  const resources = new AsyncDisposableStack()
  const directory = resources.use(temporaryDirectory())
  /** The content of each CID that an organizer has added. */
  const files = new Map<string, Buffer>()
  /** All output of the follower. */
  let transcript = ''
  let server: Namespace
  let laptop: Namespace
  let publisher: Publisher
  let organizer: Peer
  let follower: Follower
  let disk: SmallDisk

  async function createOrganizer(name: string): Promise<Peer> {
    const cluster = resources.use(new TestCluster({ namespace: server, env: { CLUSTER_CRDT_CLUSTERNAME: name } }))
    if (bins === OUR_BINS) return cluster.make(bins, { host: SERVER, ipfsPort: undefined })
    const config = { 'Addresses.Swarm': [`/ip4/${SERVER}/tcp/${server.ports(1)[0]}`] }
    const kubo = await startKubo(pathOf('kubo'), resources.use(temporaryDirectory()).path, server, config)
    resources.defer(() => kubo.kill())
    return cluster.make(bins, { host: SERVER, ipfsPort: kubo.port })
  }

  function publish(): string {
    const template = templateOf(organizer)
    const cluster = {
      ...template.cluster,
      secret: organizer.env.CLUSTER_SECRET,
      listen_multiaddress: ['/ip4/0.0.0.0/tcp/9096']
    }
    return publisher.publish('service.json', { ...template, cluster })
  }

  async function add(content: Buffer = randomBytes(FILE_SIZE)): Promise<string> {
    const file = join(directory.path, 'upload')
    writeFileSync(file, content)
    const cid = await ctl(organizer, `add --quieter --local --rmin -1 --rmax -1 ${file}`)
    files.set(cid, content)
    return cid
  }

  /** The files that the node of the follower has pinned, and returns intact. */
  async function stored(): Promise<string[]> {
    const pins = await (await follower.callNode('pin/ls?type=recursive')).text()
    const found = []
    for (const [cid, content] of files) {
      if (!pins.includes(cid)) continue
      const bytes = await (await follower.callNode(`cat?arg=${cid}&offline=true`)).arrayBuffer()
      if (content.equals(Buffer.from(bytes))) found.push(cid)
    }
    return found
  }

  const untilAllStored = (): Promise<void> => until(async () => (await stored()).length === files.size)

  async function stop(): Promise<void> {
    expect(await follower.stop()).toBe(0)
    transcript += follower.program.stdout + follower.program.stderr
  }

  async function info(): Promise<Record<string, unknown>> {
    const { stdout, stderr } = await follower.command('info')
    transcript += stdout + stderr
    return JSON.parse((await follower.command('info', '--enc', 'json')).stdout) as Record<string, unknown>
  }

  function step(name: string, body: () => Promise<void>): void {
    const explain = (error: unknown): never => {
      throw new Error(`${String(error)}\n${follower.program.stderr}`, { cause: error })
    }
    it(name, () => body().catch(explain), STEP_TIMEOUT)
  }

  beforeAll(async () => {
    server = resources.use(await Namespace.open())
    laptop = resources.use(await Namespace.open())
    server.connect(laptop, SERVER, '10.0.0.2')
    organizer = await createOrganizer('first')
    await organizer.start()
    publisher = resources.use(await Publisher.start(join(directory.path, 'published'), laptop))
    follower = new Follower({ directory: join(directory.path, 'home'), namespace: laptop })
    await follower.command('init', publish())
    disk = resources.use(new SmallDisk(join(directory.path, 'disk'), 400))
    symlinkSync(disk.path, join(follower.home, 'ipfs'))
    resources.defer(() => follower.dispose())
  })
  afterAll(() => resources.disposeAsync())

  step('stores all available content despite unavailable CIDs', async () => {
    for (let i = 0; i < 30; i++) await add()
    for (let i = 0; i < 10; i++) await pin(organizer, rawCid(`nobody provides ${i}`), EVERYWHERE)
    await follower.run('--storage', '100MB')
    await untilAllStored()
    await until(async () => JSON.stringify((await info()).pins).includes('"pinned":30'))
    expect(await info()).toMatchObject({ storage_budget: 100e6, synced: true, last_contact: expect.any(String) })
    if (bins === OUR_BINS)
      await until(async () => /up +embedded +30 .*volunteer/.test(await ctl(organizer, 'overview')))
  })

  step('catches up after it has slept, and has a new address', async () => {
    const pids = [follower.program.pid, childOf(follower.program.pid)]
    for (const pid of pids) process.kill(pid, 'SIGSTOP')
    await until(async () => !(await ctl(organizer, 'health metrics ping')).includes(follower.id))
    await add()
    laptop.run('ip', 'address', 'flush', 'dev', 'cable')
    laptop.run('ip', 'address', 'add', '10.0.0.3/24', 'dev', 'cable')
    for (const pid of pids) process.kill(pid, 'SIGCONT')
    await untilAllStored()
  })

  step('names --storage while its disk is full, and continues afterward', async () => {
    disk.fill()
    await add(randomBytes(10 * FILE_SIZE))
    await follower.program.waitFor(/is full.*--storage/, STEP_TIMEOUT / 2)
    if (bins === OUR_BINS) await until(async () => /volunteer.*full/.test(await ctl(organizer, 'overview')))
    expect(await stored()).toHaveLength(files.size - 1)
    disk.free()
    await untilAllStored()
  })

  step('shrinks to a smaller budget', async () => {
    await stop()
    await follower.run('--storage', '4MB')
    const size = async (): Promise<number> => (await stored()).reduce((sum, cid) => sum + files.get(cid)!.length, 0)
    await until(async () => (await size()) <= 4e6)
    expect(await size()).toBeGreaterThan(1e6)
  })

  step('takes a new secret for a rotation', async () => {
    await stop()
    await organizer.stop()
    organizer.env.CLUSTER_SECRET = randomBytes(32).toString('hex')
    await organizer.start()
    publish()
    await follower.run('--storage', '100MB')
    await add()
    await untilAllStored()
    expect(await info()).toMatchObject({ warnings: [] })
  })

  step('follows a replaced cluster, and keeps the former content until it is told otherwise', async () => {
    await stop()
    await organizer.stop()
    organizer = await createOrganizer('second')
    publish()
    await follower.run()
    const [, cleanup = ''] = /different cluster.*run "(.+)"/.exec(follower.program.stderr) ?? []
    expect(await info()).toMatchObject({ synced: false, warnings: [expect.stringContaining(cleanup)] })
    expect(await follower.shell(cleanup)).toMatchObject({ code: 1, stderr: expect.stringContaining('not synced') })

    await organizer.start()
    const current = [await add([...files.values()][0]), await add()]
    await stop()
    await follower.run()
    expect(follower.program.stderr).toContain(cleanup)
    await untilAllStored()
    expect(await pinnedCids(organizer)).toEqual(new Set(current))
    await until(async () => (await info()).synced === true)
    expect(await follower.shell(cleanup)).toMatchObject({ code: 0 })
    expect(await stored()).toEqual(current)
    expect(await info()).toMatchObject({ warnings: [] })
  })

  step('has only given advice that works on its machine', async () => {
    await stop()
    await info()
    expect(transcript).not.toMatch(/ipfs-cluster-(ctl|service)|add a peer|limits\.storage/)
    const commands = new Set(Array.from(transcript.matchAll(/run "(.+?)"/g), ([, command = '']) => command))
    for (const command of commands) expect({ command, ...(await follower.shell(command)) }).toMatchObject({ code: 0 })
  })

  step('leaves nothing behind', async () => {
    expect(readFileSync(join(follower.home, 'service.json'), 'utf8')).toContain('100MB')
    expect(await follower.command('leave', '--unpin', '--force')).toMatchObject({ code: 0 })
    expect(existsSync(follower.home)).toBe(false)
  })
}
