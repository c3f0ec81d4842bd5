/** After the write access of a user has ended, nothing is encrypted for a key that they have. */
import { until } from '@ipfs-cluster/testing/until'
import { beforeEach, describe, expect, it } from '@jest/globals'
import { ServedContent } from '../served-content.ts'
import { CtlDriver } from './drivers.ts'
import type { Driver } from './drivers.ts'
import { outcome } from './machine.ts'
import { World } from './world.ts'
import type { Key } from './world.ts'

const served = new ServedContent()

let world: World
let laptop: Driver
let carol: Driver
let shared: Key
let refused: object

const job = (flags = '', key = shared): string =>
  `add --archive --encrypt -Q --wait --alias NAME --key-file ${key.path} ${flags} ~/tree`

/** The laptop never sees the share. */
const share = (access: 'read' | 'write' | 'none'): Promise<void> => world.desktop().share(carol.login.name, access)

beforeEach(async () => {
  world = await World.create(served, CtlDriver)
  laptop = world.laptop
  carol = await world.person()
  shared = await world.key()
  refused = outcome(1, `${carol.login.name} is no longer a writer of`)
  laptop.write({ todo: 'milk' })
  await laptop.succeed(job())
})

describe.each([
  ['a cancellation', () => share('none')],
  ['a share for reading', () => share('read')],
  ['the removal of the user', () => served.outputOf(['user', 'rm', carol.login.name])]
])('after %s on another machine', (_, end) => {
  it('the key adds nothing, not even with --force, and a new key does', async () => {
    await share('write')
    await end()
    laptop.write({ review: 'not for Carol' })
    const edit = `alias put --key-file ${shared.path} NAME/review -`
    const server = world.machine(await world.deployLogin())
    server.write({ review: 'not for Carol' })
    const attempts = [
      [laptop, job()],
      [laptop, job('--force')],
      [laptop, job('--dry-run')],
      [laptop, edit],
      [laptop, `add --encrypt --key-file ${shared.path} -`],
      [world.machine(), edit],
      [server, job('--force')]
    ] as const
    for (const [machine, command] of attempts) expect(await machine.run(command, 'secret')).toMatchObject(refused)
    expect(await world.roots()).toHaveLength(1)

    const root = await laptop.succeed(job('--keep 1', await world.key()))
    expect(await world.read(root, shared.path, carol.keyFile)).toBeUndefined()
    // Neither a record nor a version of the old key is left to tell.
    const fresh = world.machine()
    fresh.write({ review: 'not for Carol' })
    for (const command of [job('--force'), edit]) expect(await fresh.run(command, 'secret')).toMatchObject(refused)
  })
})

it.each(['none', 'removed'] as const)('refuses the own key of a writer whose access is %s', async (end) => {
  const { name } = carol.login
  const publicKey = await carol.succeed('key show')
  await laptop.succeed(job(`--to ${name}`))
  await share('write')
  await (end === 'none' ? share('none') : served.outputOf(['user', 'rm', name]))
  const next = await world.key()
  expect(await laptop.run(job(`--to ${name}`, next))).toMatchObject(outcome(1, `no longer shared with ${name}`))
  expect(await laptop.run(job(`--to ${publicKey}`, next))).toMatchObject(outcome(1, `no longer shared with ${name}`))
  expect(await world.read(await laptop.succeed(job('', next)), carol.keyFile)).toBeUndefined()
})

it('declares the key only in the add, where an earlier release ignores the parameter', () => {
  const routes = served.traffic.requests.filter((url) => url.includes('key-ids=')).map((url) => url.split('?')[0])
  expect(routes).toEqual(['/add'])
})

it('finds the key of a version that has declared no IDs', async () => {
  await share('write')
  await share('none')
  served.tamper = (body) => Buffer.from(body.toString('latin1').replace(/,"key_ids":\[[^\]]*\]/, ''), 'latin1')
  expect(await laptop.run(job())).toMatchObject(outcome(1, 'could decrypt this content'))
})

it('finds the key after an earlier release has added a version since the cancellation', async () => {
  // Such a release declares no key IDs, and does not read the former writers.
  const asEarlierRelease = async (text: string): Promise<void> => {
    served.rewrite = (url) => url.replace(/&key-ids=[^&]*/, '')
    served.tamper = (body) =>
      Buffer.from(body.toString('latin1').replace('"former_writers"', '"unknown_member"'), 'latin1')
    laptop.write({ todo: text })
    await laptop.succeed(job('--keep 1'))
    served.rewrite = (url) => url
    served.tamper = (body) => body
  }
  await asEarlierRelease('bread')
  await until(async () => (await world.roots()).length === 1)
  await share('write')
  await share('none')
  await asEarlierRelease('butter')
  expect(await laptop.run(job())).toMatchObject(refused)
  await laptop.succeed(job('', await world.key()))
})

it('a peer cannot undo a cancellation on this machine', async () => {
  await laptop.share(carol.login.name, 'write')
  await laptop.share(carol.login.name, 'none')
  await share('write')
  expect(await laptop.run(job())).toMatchObject(refused)
  await laptop.share(carol.login.name, 'write')
  await laptop.succeed(job())
})

it('the job continues after a reader is canceled, and after a writer returns', async () => {
  for (const access of ['read', 'none'] as const) await share(access)
  await laptop.succeed(job())
  for (const access of ['write', 'none'] as const) await share(access)
  expect(await laptop.run(job())).toMatchObject(refused)
  await share('write')
  await laptop.succeed(job())
})

it('the peer refuses the key for an alias that is created again', async () => {
  await share('write')
  await laptop.succeed('alias rm --force NAME')
  expect(await laptop.run(job())).toMatchObject({ status: 2, stderr: expect.stringContaining('no longer a writer of') })
  expect(await world.roots()).toEqual([])
})
