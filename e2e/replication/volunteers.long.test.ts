import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { Overview } from '@ipfs-cluster/api'
import { temporaryDirectory } from '../harness/directory.ts'
import { Follower } from '../harness/follower.ts'
import { Peer } from '../harness/peer.ts'
import { Publisher, templateOf } from '../harness/publisher.ts'
import { until } from '../harness/until.ts'

const MB = 1_000_000
const PINS = 500
const PIN_SIZE = 2 * MB

/** Milliseconds to add the archive on a busy machine. */
const SETUP_TIMEOUT = 900_000

describe('a volunteer with 100 MB in a cluster of 1 GB', () => {
  const directory = temporaryDirectory()
  const cids: string[] = []
  let trusted: Peer
  let publisher: Publisher
  let volunteer: Follower
  let height: number | undefined
  let held: string[]

  beforeAll(async () => {
    const env = { CLUSTER_MONITORPINGINTERVAL: '2s' }
    trusted = await Peer.init({ directory: join(directory.path, 'trusted'), env })
    await trusted.start()
    for (let i = 0; i < PINS; i++) {
      const body = new FormData()
      body.append('file', new Blob([randomBytes(PIN_SIZE)]), `file${i}`)
      const response = await fetch(`${trusted.rest}/add?cid-version=1`, { method: 'POST', body })
      cids.push(((await response.json()) as { cid: string }).cid)
    }
    await until(async () => (await overview()).pins.everywhere === PINS)
    height = await heightOfPinset()
    publisher = await Publisher.start(join(directory.path, 'published'))
    volunteer = new Follower({
      directory: join(directory.path, 'volunteer'),
      env: { ...env, CLUSTER_IPFSNODE_PROFILE: 'loopback', CLUSTER_IPFSNODE_SWARMMULTIADDRESS: '/ip4/127.0.0.1/tcp/0' }
    })
    await volunteer.command('init', publisher.publish('service.json', templateOf(trusted)))
  }, SETUP_TIMEOUT)
  afterAll(async () => {
    await volunteer?.dispose()
    await publisher?.[Symbol.asyncDispose]()
    await trusted.kill()
    directory[Symbol.dispose]()
  })

  it('uses between 80 and 110 MB, even after kill -9 during the download', async () => {
    await volunteer.run('--embedded-ipfs', '--storage', '100MB')
    await until(async () => diskUsage() > 10 * MB)
    await volunteer.stop('SIGKILL')
    await volunteer.run()
    held = await settle(100 * MB)
  })

  it('is reported with its coverage, and not as a fault or a replica', async () => {
    await until(async () => ((await overview()).volunteers?.coverage ?? 0) > 0.03)
    const { volunteers, pins, next } = await overview()
    expect(volunteers?.coverage).toBeLessThan(0.2)
    expect(pins).toMatchObject({ everywhere: PINS, uncertain: 0 })
    expect(next).toEqual([])
    const skipped = cids.find((cid) => !held.includes(cid))!
    expect((await trusted.ctl('status', '--why', skipped)).stdout).toContain('outside the share')
    // The default configuration trusts every peer, including the volunteer.
    const safety = await trusted.ctl('--enc', 'json', 'safety', '--without', trusted.id)
    expect(JSON.parse(safety.stdout)).toMatchObject({ unavailable: PINS })
  })

  it('holds the same pins after a restart', async () => {
    expect(await volunteer.stop()).toBe(0)
    await volunteer.run()
    expect(await settle(100 * MB)).toEqual(held)
  })

  it('frees disk space when the budget is lowered', async () => {
    await volunteer.stop()
    await volunteer.run('--storage', '50MB')
    expect(held).toEqual(expect.arrayContaining(await settle(50 * MB)))
  })

  it('writes no delta by joining or leaving', async () => {
    await volunteer.stop()
    expect((await volunteer.command('leave', '--force')).code).toBe(0)
    await until(async () => (await overview()).volunteers === undefined)
    expect(height).toBeGreaterThan(0)
    expect(await heightOfPinset()).toBe(height)
  })

  /** Waits until the share fills the budget, and returns its CIDs. An embedded node uses 81% to 90% for pins. */
  async function settle(budget: number): Promise<string[]> {
    await until(async () => {
      if (diskUsage() < 0.8 * budget || diskUsage() > 1.1 * budget) return false
      const { stdout } = await volunteer.command('list')
      const [pinned = 0, remote = 0] = [/^pinned/gm, /^remote/gm].map((status) => stdout.match(status)?.length)
      return pinned + remote === PINS && pinned * PIN_SIZE >= 0.81 * budget && pinned * PIN_SIZE < 0.9 * budget
    })
    console.log(`${diskUsage()} bytes on disk with a budget of ${budget}`)
    return volunteer.pinned()
  }

  function diskUsage(): number {
    const files = readdirSync(volunteer.home, { recursive: true, encoding: 'utf8' })
    const sizes = files.map((file) => statSync(join(volunteer.home, file), { throwIfNoEntry: false })?.size ?? 0)
    return sizes.reduce((sum, size) => sum + size, 0)
  }

  async function overview(): Promise<Overview> {
    return Overview.fromJSON(await (await fetch(`${trusted.rest}/overview`)).json())
  }

  async function heightOfPinset(): Promise<number | undefined> {
    return (await overview()).peers.find(({ id }) => id === trusted.id)?.height
  }
})
