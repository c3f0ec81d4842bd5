import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { ctlAt, rowsOf, run } from '../run.ts'

const served = new ServedPeer({ disk: {}, tags: { tags: { group: 'default' } } })
let directory: string

beforeAll(async () => {
  directory = await temporaryDirectory()
})
afterAll(() => removeDirectory(directory))

const ctl = (line: string): ReturnType<typeof ctlAt> => ctlAt(served, line)

async function outputOf(line: string): Promise<string> {
  const { status, stdout, stderr } = await ctl(line)
  if (status !== 0) throw new Error(`${line}: ${stdout}${stderr}`)
  return stdout
}

async function metadataOf(cid: string): Promise<unknown> {
  return (await served.root.rest(`GET /allocations/${cid}`)).lines[0].metadata
}

it('does not pin with an unknown policy', async () => {
  expect(await ctl('pin add --policy absent bafkqaala')).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('"absent" does not exist')
  })
  expect((await served.root.rest('GET /allocations/bafkqaala')).status).toBe(404)
})

it('reads a policy from flags and from its own JSON, and prints removed settings', async () => {
  await outputOf('policy add cold --redundancy strong')
  await outputOf(
    'policy add all --rmin 2 --rmax 3 --require a=1,2 --require a=3 --forbid b=4 --spread c=2 --after 90d=cold --allow-untrusted --changes-per-hour 5'
  )
  const json = await outputOf('--enc json policy show all')
  expect(JSON.parse(json)).toEqual({
    name: 'all',
    replicas: { min: 2, max: 3 },
    require: { a: ['1', '2', '3'] },
    forbid: { b: ['4'] },
    spread: { tag: 'c', at_least: 2 },
    after: { age: '2160h0m0s', policy: 'cold' },
    allow_untrusted: true,
    changes_per_hour: 5
  })
  const file = join(directory, 'all.json')
  await writeFile(file, json)
  expect(await outputOf(`policy set all --file ${file}`)).toContain('left unchanged')
  expect((await ctl(`policy set cold --file ${file}`)).stderr).toContain('defines the policy "all"')
  expect(rowsOf(await outputOf('policy set all --after='))).toContain('After | not set (was: 90d=cold)')
})

it('changes only the given settings of an existing policy, and never overwrites one', async () => {
  const shown = async (): Promise<unknown> => JSON.parse(await outputOf('--enc json policy show part'))
  expect(await ctl('policy set part -r 2')).toMatchObject({ status: 2, stderr: expect.stringContaining('policy add') })
  await outputOf('policy add part --rmin 2 --rmax 3 --require a=1 --forbid b=2')
  expect(await ctl('policy add part -r 1')).toMatchObject({ status: 2, stderr: expect.stringContaining('exists') })
  await outputOf('policy set part --rmin 1 --forbid=')
  expect(await shown()).toEqual({ name: 'part', replicas: { min: 1, max: 3 }, require: { a: ['1'] } })
  await outputOf('policy set part --redundancy max')
  expect(await shown()).toEqual({ name: 'part', redundancy: 'max', require: { a: ['1'] } })
})

it('makes a policy the default, except in a dry run', async () => {
  await outputOf('policy add usual -r 1 --default')
  await outputOf('policy add other -r 1')
  expect(rowsOf(await outputOf('policy set other --default --dry-run'))).toContain('Default | yes (was: not set)')
  await outputOf('policy set other --default=false')
  expect(rowsOf(await outputOf('policy show usual'))).toContain('Default | yes')
  expect(await outputOf('policy show other')).not.toContain('Default')
  expect(await outputOf('policy ls')).toMatch(/usual \(default\) +1 replica /)
  await outputOf('policy set usual --default=false')
  await outputOf('policy rm usual')
})

it('selects and removes the policy of pins', async () => {
  for (const name of ['first', 'second']) await outputOf(`policy add ${name} --rmin 1`)
  await outputOf('pin add --policy first --metadata a=b bafkqaalb bafkqaalc')
  expect(await metadataOf('bafkqaalc')).toEqual({ a: 'b', policy: 'first' })
  await outputOf('pin set --policy second --wait bafkqaalb')
  expect(await metadataOf('bafkqaalb')).toEqual({ a: 'b', policy: 'second' })
  await outputOf('pin set --policy= bafkqaalb bafkqaalc')
  expect(await metadataOf('bafkqaalb')).toEqual({ a: 'b' })
})

it('names the setting that no peer satisfies', async () => {
  await outputOf('policy add moon --rmin 1')
  await outputOf('pin add --policy moon --wait bafkqaald')
  const problem = 'require.region=moon excludes 1 of 1 peers'
  const change = 'policy set moon --rmin 1 --require region=moon'
  expect(await outputOf(`${change} --dry-run`)).toContain(problem)
  expect(await outputOf('status --why bafkqaald')).toContain('moon (satisfied)')
  for (const line of [change, 'policy ls', 'status --why bafkqaald'])
    expect((await ctl(line)).stdout).toContain(problem)
  expect((await ctl('pin add --policy moon bafkqaale')).stderr).toContain(problem)
  expect(await outputOf('rebalance --dry-run')).toContain('1 policy violation cannot be corrected')
  expect(await ctl('rebalance --wait')).toMatchObject({ status: 2, stdout: expect.stringContaining('eligible peers') })
})

it('sets and clears the policies of a user', async () => {
  await outputOf('policy add team --rmin 1')
  expect(await outputOf('--enc wide user add dave --policy team --allow-policies team')).toMatch(/team +team/)
  const { name, token } = await served.user()
  await outputOf(`user set ${name} --allow-policies team`)
  const shown = await run(['--host', served.restAddress, '--force-http', '--token', token, 'policy', 'show', 'team'])
  expect(shown).toMatchObject({ status: 0 })
  expect(await outputOf('--enc json user set dave --policy= --allow-policies=')).not.toContain('team')
})

it.each([
  ['policy add p --require a=b', 'either --replication or --redundancy'],
  ['policy add p --rmin 1 --forbid a=1,b=2', 'for --forbid'],
  ['policy add p --rmin 1 --forbid a=1 b=2', 'b=2'],
  ['policy add p --rmin 1 --spread site', 'such as site=2'],
  ['policy add p --rmin 1 --after soon=p', 'after.age'],
  ['policy add p --rmin 1 --file f', 'cannot be combined'],
  ['policy rm ..', 'invalid policy name'],
  ['pin add --policy= bafkqaala', '--policy is empty'],
  ['pin add --policy p --allocations peer0 bafkqaala', 'with --allocations'],
  ['pin set --policy p --rmin 1 bafkqaala', 'with --replication-min'],
  ['add --policy p --redundancy max file', 'with --redundancy']
])('rejects %s', async (line, message) => {
  expect(await ctl(line)).toMatchObject({ status: 1, stderr: expect.stringContaining(message) })
})

it('abbreviates peer IDs in the tables of a user, who cannot look up the names', async () => {
  const user = await served.user()
  const [{ cid }] = (await user.add('allocated')).lines
  await outputOf(`pin set --replication 1 ${cid}`)
  const list = async (encoding: string): Promise<string> =>
    (await run(['--host', served.restAddress, '--token', user.token, '--enc', encoding, 'pin', 'ls'])).stdout
  const { peerId } = served.cluster
  expect(await list('table')).toContain(` ${peerId.slice(0, 4)}…${peerId.slice(-6)} `)
  for (const encoding of ['wide', 'text', 'json']) expect(await list(encoding)).toContain(peerId)
})

it('refers a user who sets replication factors to policies', async () => {
  const { token } = await served.user()
  const words = ['--host', served.restAddress, '--token', token, ...'pin add --rmin 2 --rmax 3 bafkqaalb'.split(' ')]
  expect(await run(words)).toMatchObject({
    status: 2,
    stdout: expect.stringMatching(/403[^]*placement policy.*whoami/)
  })
})
