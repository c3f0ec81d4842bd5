/** Tries each entry of the table of limits at its value, and at ten times that, on the built programs. */
import { LIMITS, readableSize } from '@ipfs-cluster/api'
import type { LimitName } from '@ipfs-cluster/api'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { LIMIT_ROWS } from '../../scripts/lib/limits-page.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { ctl, Peer } from '../harness/peer.ts'
import { PROBES } from './limits.shared.ts'
import type { Target } from './limits.shared.ts'

/** The caps of each process: 2 GiB of writable mappings, and two minutes of CPU time for the whole sweep. */
const CAPS = ['prlimit', `--data=${2 * 2 ** 30}`, '--cpu=120']

const CREDENTIALS = Object.fromEntries(
  [
    'CLUSTER_CREDENTIALS',
    ...['RESTAPI', 'PINSVCAPI', 'IPFSPROXY'].map((api) => `CLUSTER_${api}_BASICAUTHCREDENTIALS`)
  ].map((name) => [name, 'admin:secret'])
)

needs('prlimit').describe('the limit', () => {
  const directory = temporaryDirectory()
  let target: Target

  beforeAll(async () => {
    const peer = await Peer.init({
      directory: `${directory.path}/running`,
      env: { ...CREDENTIALS, CLUSTER_IPFSPROXY_MAXHEADERBYTES: String(20 * LIMITS.pinLabels) }
    })
    const stopped = await Peer.init({ directory: `${directory.path}/stopped` })
    peer.wrapper = CAPS
    stopped.wrapper = CAPS
    target = { peer, stopped, admin: '', user: '' }
    await peer.start()
    await ctl(peer, '--force-http user add --role admin root')
    await ctl(peer, '--force-http user add alice')
    const tokenOf = (user: string): Promise<string> => ctl(peer, `--force-http token add --user ${user}`)
    target = { ...target, admin: await tokenOf('root'), user: await tokenOf('alice') }
  })
  afterAll(async () => {
    await target.peer.killWithNode()
    directory[Symbol.dispose]()
  })

  /** The fields of all pins that a client sets. */
  async function pinset(): Promise<string[]> {
    const headers = { authorization: `Bearer ${target.admin}` }
    const lines = (await (await fetch(`${target.peer.rest}/allocations`, { headers })).text()).match(/.+/g) ?? []
    return lines
      .map((line) => JSON.parse(line))
      .map(({ cid, name, metadata }) => JSON.stringify([cid, name, metadata]))
      .sort()
  }

  const cases = Object.entries(PROBES).flatMap(([name, probes]) =>
    Object.entries(probes).map(([route, probe]) => ({ name: name as LimitName, route, probe }))
  )

  describe.each(cases)('$name, through $route,', ({ name, probe }) => {
    const limit = LIMITS[name]

    it('refuses ten times its value with the figure, and changes nothing', async () => {
      const prepared = await probe(target, 10 * limit)
      const before = await pinset()
      const { isAccepted, status, text } = await prepared()
      expect(text).toMatch(new RegExp(`\\b(${limit}|${readableSize(limit).replace(' ', ' ?')})\\b`))
      expect(isAccepted).toBe(false)
      if (status !== undefined) expect(status).toBe(LIMIT_ROWS[name].status)
      expect(await pinset()).toEqual(before)
    })

    it('accepts its value', async () => {
      const { isAccepted, text } = await (await probe(target, limit))()
      expect(isAccepted || text.slice(0, 1000)).toBe(true)
    })
  })
})
