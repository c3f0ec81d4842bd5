import { randomUUID } from 'node:crypto'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import type { Session } from '@ipfs-cluster/testing/http/access/served-peer'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, expect, it, jest } from '@jest/globals'

const served = new ServedPeer()

const DAY = 86_400_000
const RULES = 'keep=3&keep-daily=7&keep-weekly=4&keep-monthly=6&keep-yearly=3'

/** The days with a snapshot, counted from the attack. */
const NIGHTS = [-800, -400, -200, -150, -120, -90, -60, -30, -21, -14, -9, -8, -7, -6, -5, -4, -3, -2, -1]

afterEach(() => void jest.restoreAllMocks())

it('500 versions from a stolen deploy token displace no more calendar versions than one', async () => {
  const now = Date.now.bind(Date)
  // The attack is a few years ahead, so that the clock of the peer never goes back. It is in the middle of a month,
  // so that nights that are 30 days apart are in different months.
  const attack = Date.UTC(new Date().getUTCFullYear() + 3, 5, 15) - now()
  const clock = jest.spyOn(Date, 'now')
  const owner = await served.user()
  const versionsOf = async (alias: string): Promise<{ name: string; cid: string; kept_by: string[] }[]> =>
    (await owner.rest(`GET /aliases/${alias}`)).lines[0].versions

  async function add(session: Session, alias: string, query: string): Promise<void> {
    const { cid } = (await session.add(randomUUID(), `alias=${alias}&${query}`)).lines.at(-1)
    await until(async () => (await owner.rest(`GET /aliases/${alias}`)).lines[0].cid === cid)
  }

  async function nightsOf(alias: string): Promise<string[]> {
    await until(async () => (await versionsOf(alias)).every((version) => version.kept_by.length > 0))
    return (await versionsOf(alias)).map(({ name }) => name).filter((name) => name !== 'stolen')
  }

  for (const night of NIGHTS) {
    clock.mockImplementation(() => now() + attack + night * DAY)
    for (const alias of ['once', 'often']) await add(owner, alias, `${RULES}&name=${night}`)
  }
  clock.mockImplementation(() => now() + attack)
  const { token } = await served.cluster.access.createToken({ user: owner.name, scope: 'deploy' })
  const thief = served.session(`Bearer ${token}`)
  await add(thief, 'once', 'name=stolen')
  for (let i = 0; i < 500; i++) {
    await add(thief, 'often', 'name=stolen')
    clock.mockClear()
  }

  const kept = await nightsOf('often')
  expect(kept).toEqual(await nightsOf('once'))
  expect(kept).toEqual(expect.arrayContaining(['-1', '-2', '-3', '-4', '-5', '-6', '-60', '-90']))
  await served.root.rest('POST /ipfs/gc')
  for (const { cid } of await versionsOf('often')) expect((await owner.rest(`GET /content/${cid}`)).status).toBe(200)
}, 600_000)
