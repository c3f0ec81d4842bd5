/** Requested replication factors are applied, or the command fails with advice that works. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Pin } from '@ipfs-cluster/api'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { ctlAt } from '../run.ts'

const served = new ServedPeer({ disk: {}, tags: { tags: { group: 'default' } } })
const REPLACED = expect.stringContaining('replaced the default policy "usual"')
let directory: string
let serial = 0

type Outcome = Awaited<ReturnType<typeof ctlAt>>

const ctl = (line: string, stdin = ''): Promise<Outcome> => ctlAt(served, line, { terminal: { stdin } })
const pinOf = (cid: string): Promise<Pin> => served.cluster.pinGet(CID.parse(cid))
/** An inline CID, which a node pins without a provider. */
const newCid = (): string => String(CID.createV1(0x55, identity.digest(Buffer.from(`inline ${serial++}`))))

async function placementOf(cid: string): Promise<string> {
  const { replicationFactorMin, replicationFactorMax, metadata } = await pinOf(cid)
  return `${replicationFactorMin}/${replicationFactorMax} ${metadata?.policy ?? ''}`.trim()
}

async function added(flags = ''): Promise<{ cid: string; file: string }> {
  const file = join(directory, `file${serial++}`)
  await writeFile(file, file)
  return { cid: (await ctl(`add -Q ${flags}${file}`)).stdout.trim(), file }
}

/** Runs the command line that a message quotes. */
async function follow({ stderr }: Outcome): Promise<void> {
  const [, advice = ''] = /"(ipfs-cluster-ctl [^"]*)"/.exec(stderr) ?? []
  for (const command of advice.split(' && '))
    expect(await ctl(command.replace('ipfs-cluster-ctl ', '').replace("''", ''))).toMatchObject({ status: 0 })
}

beforeAll(async () => {
  directory = await temporaryDirectory()
  await ctl('policy add named --rmin 1 --rmax 2')
  await ctl('policy add usual --rmin 1 --rmax 1 --default')
})
afterAll(() => removeDirectory(directory))

describe.each(['pin add CID', 'pin add CID CID', 'pin set CID', 'pin set CID CID', 'add FILE'])('%s', (line) => {
  const withFactors = ({ cid, file }: { cid: string; file: string }, flags: string): Promise<Outcome> =>
    ctl(`${line.replaceAll('CID', cid).replace('FILE', file)} ${flags}`)

  it('replaces the default policy, and prints how to restore it', async () => {
    const content = await added()
    const outcome = await withFactors(content, '--rmin 1 --rmax 3')
    expect(outcome).toMatchObject({ status: 0, stderr: REPLACED })
    expect(await placementOf(content.cid)).toBe('1/3')
    await follow(outcome)
    expect(await placementOf(content.cid)).toBe('1/1 usual')
  })

  it('refuses to replace another policy, and prints the command that does', async () => {
    const content = await added('--policy named ')
    const outcome = await withFactors(content, '--rmin 1 --rmax 3')
    expect(outcome.status).toBe(2)
    expect(await placementOf(content.cid)).toBe('1/2 named')
    await follow(outcome)
    expect(await placementOf(content.cid)).toBe('1/3')
  })

  it('explains a shortage with the given number, after the text of the Go release', async () => {
    const content = await added()
    const text = /Needed at least: \d\..*--rmin is 9, but only 1 peer can store the pin/s
    expect(await withFactors(content, '--rmin 9 --rmax 9')).toMatchObject({
      status: 2,
      stderr: expect.stringMatching(text)
    })
    expect(await placementOf(content.cid)).toBe('1/1 usual')
  })
})

it.each([
  ['-r 4', /hint: -r is 4, but only 1 peer/],
  ['--replication-min=3 --replication-max=2', /larger than max.*--replication-min is 3, but --replication-max is 2/s],
  ['--rmin=-1 --rmax=2', /--rmin is -1, but --rmax is 2\. To pin on every peer/],
  ['--rmin=-2 --rmax=2', /is wrong.*--rmin is -2\./s],
  ['--rmin 2', /--rmin is 2, .* Also set --rmax to 2/]
])('explains %s with those flags', async (flags, text) => {
  expect(await ctl(`pin add ${flags} ${newCid()}`)).toMatchObject({ status: 2, stderr: expect.stringMatching(text) })
})

it('refuses factors for the role user', async () => {
  const { cid, file } = await added()
  const { token } = await served.user()
  const asUser = (line: string): Promise<Outcome> => ctlAt(served, line, { login: ['--force-http', '--token', token] })
  expect(await asUser(`pin add ${cid}`)).toMatchObject({ status: 0 })
  for (const line of [`pin add ${cid}`, `pin set ${cid}`, `add ${file}`])
    expect(await asUser(`${line} --rmin 1 --rmax 3`)).toMatchObject({
      status: 2,
      stderr: expect.stringContaining('whoami')
    })
  expect(await placementOf(cid)).toBe('1/1 usual')
  expect(await ctl(`pin set --rmax 3 ${cid}`)).toMatchObject({ status: 0, stderr: REPLACED })
  expect(await placementOf(cid)).toBe('1/3')
})

it('refuses factors for a sharded pin before any change, and prints the commands that convert it', async () => {
  await served.root.add('sharded', 'shard=true&shard-size=1000000&meta-policy=named')
  const cid = String((await Array.fromAsync(served.cluster.state.list())).find(({ type }) => type === 'meta-pin')?.cid)
  expect(await ctl(`pin set --wait --metadata a=b ${cid}`)).toMatchObject({ status: 0 })
  const outcome = await ctl(`pin set --name changed --rmin 1 --rmax 3 ${cid}`)
  expect(await pinOf(cid)).toMatchObject({ type: 'meta-pin', name: '' })
  await follow(outcome)
  expect(await pinOf(cid)).toMatchObject({ type: 'pin' })
  expect(await placementOf(cid)).toBe('1/3')
})

describe('pin import', () => {
  async function imported(flags: string, cid: string): Promise<Record<string, unknown>> {
    const { stdout, stderr, status } = await ctl(`--enc json pin import --from - ${flags}`.trim(), cid)
    return { status, stderr, stdout, ...JSON.parse(stdout || '{}') }
  }

  it('applies factors and policies to its own pins, once', async () => {
    const cid = newCid()
    await imported('', cid)
    expect(await imported('--rmin 1 --rmax 3 --dry-run', cid)).toMatchObject({ status: 0, updated: 1 })
    expect(await placementOf(cid)).toBe('1/1 usual')
    expect(await imported('--rmin 1 --rmax 3', cid)).toMatchObject({ status: 0, updated: 1, stderr: REPLACED })
    for (const [flags, placement] of [
      ['--policy named', '1/2 named'],
      ['--rmin 1 --rmax 4', '1/4'],
      ['--replication=-1', '-1/-1']
    ] as const) {
      expect(await imported(`${flags} --wait`, cid)).toMatchObject({ status: 0, updated: 1, complete: 1 })
      expect(await imported(flags, cid)).toMatchObject({ status: 0, updated: 0 })
      expect(await imported('', cid)).toMatchObject({ status: 0, updated: 0 })
      expect(await placementOf(cid)).toBe(placement)
    }
  })

  it.each(['', ' --wait'])('fails if its own pin cannot get the replicas%s', async (wait) => {
    const cid = newCid()
    await imported('-r 1 --wait', cid)
    expect(await imported(`--rmin 2 --rmax 3 --dry-run`, cid)).toMatchObject({ updated: 1, complete: 0 })
    expect(await imported(`--rmin 2 --rmax 3${wait}`, cid)).toMatchObject({
      status: 2,
      complete: 0,
      missing: 1,
      stderr: expect.stringContaining('--rmin is 2, but only 1 peer')
    })
    expect(await placementOf(cid)).toBe('1/1')
  })

  it('keeps a policy that an operator has given its pin, and the next stage of its own policy', async () => {
    const cid = newCid()
    await ctl('policy add recent --rmin 1 --rmax 5 --after 90d=named')
    await imported('--policy recent', cid)
    await ctl(`pin set --policy named ${cid}`)
    expect(await imported('--policy recent', cid)).toMatchObject({ status: 0, updated: 0 })
    expect(await imported('--rmin 1 --rmax 3', cid)).toMatchObject({
      status: 2,
      stderr: expect.stringContaining("--policy ''")
    })
    expect(await placementOf(cid)).toBe('1/2 named')
  })

  it.each(['-r 1', '--replication=-1'])(
    'changes no other pin, and fails if one with %s has too few replicas',
    async (own) => {
      const cid = newCid()
      await ctl(`pin add --wait ${own} ${cid}`)
      await ctl('policy add double --rmin 2')
      const before = await pinOf(cid)
      for (const flags of ['--rmin 1 --rmax 3', '--replication=-1', '--policy named'])
        expect(await imported(`${flags} --wait`, cid)).toMatchObject({ status: 0, updated: 0, complete: 1 })
      for (const flags of ['-r 2', '-r 2 --wait', '-r 2 --dry-run', '--policy double'])
        expect(await imported(flags, cid)).toMatchObject({
          status: 2,
          complete: 0,
          missing: 1,
          stderr: expect.stringMatching(/has 1 of 2 replicas.*"ipfs-cluster-ctl pin set/)
        })
      expect(await pinOf(cid)).toEqual(before)
    }
  )

  it('refuses an invalid pair, also in a dry run', async () => {
    expect(await imported('--rmin 3 --rmax 2 --dry-run', newCid())).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('--rmin is 3, but --rmax is 2')
    })
  })

  it('does not change the pin of a user on every run', async () => {
    const { token } = await served.user({ allowedPolicies: ['named'] })
    const cid = newCid()
    const options = { login: ['--force-http', '--token', token], terminal: { stdin: cid } }
    for (const added of [1, 0]) {
      const { stdout } = await ctlAt(served, '--enc json pin import --from - --policy named --wait', options)
      expect(JSON.parse(stdout)).toMatchObject({ added, updated: 0, complete: 1 })
    }
  })
})

it('changes all pins that have the default policy', async () => {
  const { cid } = await added()
  expect(await ctl('pin set --all --rmin 1 --rmax 2')).toMatchObject({ stderr: REPLACED })
  expect(await placementOf(cid)).toBe('1/2')
})
