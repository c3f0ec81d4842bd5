import { mkdir, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { ctlAt } from '../run.ts'

/** The files `a`, `b` and `c`, which need no blocks. */
const A = 'bafkqaalb'
const B = 'bafkqaalc'
const C = 'bafkqaald'
const UNAVAILABLE = 'bafkreifzjut3te2nhyekklss27nh3k72ysco7y32koao5eei66wof36n5e'

const served = new ServedPeer({ disk: {}, tags: { tags: { group: 'default' } } })
let directory: string

beforeAll(async () => {
  directory = await temporaryDirectory()
})
afterAll(() => removeDirectory(directory))

async function statusAndText(line: string): Promise<{ status: number; text: string }> {
  const { status, stdout, stderr } = await ctlAt(served, line)
  return { status, text: stdout + stderr }
}

async function outputOf(line: string): Promise<string> {
  const { status, text } = await statusAndText(line)
  if (status !== 0) throw new Error(`${line}: ${text}`)
  return text.trim()
}

async function file(content: string): Promise<string> {
  await writeFile(join(directory, content), content)
  return join(directory, content)
}

const read = (name: string): Promise<string> => outputOf(`get -o - @${name}`)
const failure = (status: number, text: string): unknown => ({ status, text: expect.stringContaining(text) })

it.each(['--archive --encrypt=false', '-r'])('refuses an empty directory as the next version with %s', async (flag) => {
  const name = `volume${flag.length}`
  const path = join(directory, `volume${flag.length}`)
  await mkdir(join(path, 'lost+found'), { recursive: true })
  await outputOf(`add ${flag} --alias ${name} --force --wait ${path}`)
  await outputOf(`add --alias ${name} --keep 1 --wait ${await file('photo')}`)
  expect(await statusAndText(`add ${flag} --alias ${name} --wait ${path}`)).toEqual(failure(4, 'has no files'))
  expect(await read(name)).toBe('photo')
})

it('publishes an alias, and moves its IPNS key to another one', async () => {
  const key = join(directory, 'ipns.key')
  for (const name of ['named', 'renamed']) await outputOf(`alias set ${name} ${A} --wait`)
  const path = await outputOf('alias publish named')
  expect(path).toMatch(/^\/ipns\/k51\w+$/)
  expect(await outputOf('alias show named')).toContain(`IPNS name: ${path}`)
  expect(await outputOf(`alias publish named --export ${key}`)).toMatch(
    / --key=named --sequence=\d{13} --resolve=false \/ipfs\//
  )
  expect((await stat(key)).mode & 0o777).toBe(0o600)
  expect(await statusAndText(`alias publish named --export ${key}`)).toEqual(failure(1, 'file exists'))
  await outputOf('alias publish named --cancel')
  expect(await outputOf(`alias publish renamed --import ${key}`)).toBe(path)
  for (const name of ['named', 'renamed']) await outputOf(`alias rm ${name} --force`)
})

it('prints the steps that continue a canceled IPNS name with Kubo', async () => {
  await outputOf(`alias set leaving ${A} --wait`)
  expect(await outputOf('alias publish leaving --cancel')).toBe('')
  await outputOf('alias publish leaving')
  const { status, stdout, stderr } = await ctlAt(served, 'alias publish leaving --cancel')
  expect([status, stdout]).toEqual([0, ''])
  const stepsIn = (text: string): string[] => Array.from(text.matchAll(/^ {2}(.+)$/gm), ([, step = '']) => step)
  expect(stepsIn(stderr)).toEqual([
    'ipfs-cluster-ctl alias publish --export leaving.key leaving',
    'ipfs key import leaving leaving.key',
    expect.stringMatching(`^ipfs name publish --key=leaving --sequence=\\d{13} --resolve=false /ipfs/${A}$`)
  ])

  // The first step of each list is a command of this program, which prints the other list.
  const follow = (text: string): Promise<string> => outputOf(stepsIn(text)[0]?.replace('ipfs-cluster-ctl ', '') ?? '')
  const before = process.cwd()
  process.chdir(directory)
  try {
    expect(stepsIn(await follow(await follow(stderr)))).toHaveLength(3)
  } finally {
    process.chdir(before)
  }
  expect((await stat(join(directory, 'leaving.key'))).size).toBeGreaterThan(0)
  await outputOf('alias rm leaving --force')
})

it('deploys, inherits settings, prunes, rolls back and removes', async () => {
  await outputOf(`add --alias www --keep 2 --rmin 1 --rmax 3 --wait ${await file('one')}`)
  await outputOf(`add --alias www --name second --wait ${await file('two')}`)
  const cid = await outputOf(`add -Q --alias www --wait ${await file('three')}`)
  expect(await read('www')).toBe('three')
  expect((await served.root.rest(`GET /allocations/${cid}`)).lines).toMatchObject([{ replication_factor_max: 3 }])
  expect((await served.root.open('rest', 'HEAD /content/@www')).headers.get('cache-control')).toBe('no-cache')
  expect(await outputOf('--enc table status')).toMatch(/ second$/m)
  expect(await outputOf(`--enc table status ${cid}`)).toMatch(/ alias www$/m)
  await outputOf('alias rollback --wait www')
  expect(await read('www')).toBe('two')
  expect(await outputOf('alias show www')).toMatch(
    /\n\S+Z +4-\w+ +current +11 B +11 B +last +second.*\n\S+Z +3-\w+ +previous/
  )
  expect(await statusAndText('alias rollback www 1')).toEqual(failure(2, 'no replicated version "1"'))
  expect(await statusAndText('alias rm www')).toEqual(failure(1, 'with 2 versions. To confirm, add --force'))
  expect(await statusAndText('alias rm www@4')).toEqual(failure(2, 'current version'))
  expect(await outputOf('alias rm www@3')).toContain(`trash restore ${cid}`)
  await outputOf('alias rm --force www')
  expect(await statusAndText('get -o - @www')).toEqual(failure(2, 'does not exist'))
})

it('changes one rule at a time, and nothing in a dry run', async () => {
  for (const cid of [A, B, C]) await outputOf(`alias set --wait --keep-monthly 12 rules ${cid}`)
  expect(await outputOf('alias set --dry-run --keep 1 rules')).toMatch(
    /current .* last,monthly .*\n.* no rule .*\n.* oldest [^]*would remove 1 of 3 versions/
  )
  expect(await outputOf(`alias set --dry-run --keep 3 rules ${A}`)).toContain('would remove 0 of 4 versions')
  expect(await outputOf('alias set --keep-daily 7 rules')).toContain('last 5, 7 daily, 12 monthly removes 0 of 3')
  expect(await outputOf('alias set --keep-monthly 0 --keep 1 rules')).toContain('last 1, 7 daily removes 1 of 3')
})

it('does not list the checks of features that are not in use', async () => {
  const { text } = await statusAndText('health checks --all')
  expect(text).toMatch(/^ok +disk /m)
  expect(text).not.toMatch(/^ok +(denylist|history|tokens|untrusted|wildcard) /m)
})

it('keeps the current version while a new one is unavailable, and cancels that by a rollback', async () => {
  await outputOf(`alias set --wait stuck ${A}`)
  expect(await statusAndText(`alias set --keep 1 --wait --wait-timeout 300ms stuck ${UNAVAILABLE}`)).toEqual(
    failure(62, 'The alias is unchanged')
  )
  expect(await read('stuck')).toBe('a')
  expect(await outputOf('alias show stuck')).toContain('too few replicas')
  await outputOf('alias rollback --wait stuck 1')
  await outputOf(`alias set --if ${A} stuck ${B}`)
})

it('unpins the current version only for a takedown, and then serves nothing until a rollback', async () => {
  await outputOf(`alias set --wait news ${A}`)
  const cid = await outputOf(`add -Q --alias news --wait ${await file('libel')}`)
  expect(await statusAndText(`pin rm ${cid}`)).toEqual(failure(2, 'alias news'))
  await outputOf(`denylist add --unpin ${cid}`)
  expect((await statusAndText('get -o - @news')).status).toBe(2)
  await outputOf('alias rollback --wait news')
  expect(await read('news')).toBe('a')
  expect(await statusAndText(`alias set news ${cid}`)).toEqual(failure(2, 'on a denylist'))
})

it('rejects invalid replication factors for pinned content too, because later versions inherit them', async () => {
  await outputOf(`alias set --wait factors ${A}`)
  expect(await statusAndText(`alias set --rmin 3 --rmax 2 factors ${A}`)).toEqual(failure(2, 'larger than max'))
  await outputOf(`add --alias factors --wait ${await file('next')}`)
})

it('accepts only one of two concurrent deployments with the same condition', async () => {
  await outputOf(`alias set --wait race ${A}`)
  const results = await Promise.all([B, C].map((cid) => statusAndText(`alias set --if ${A} race ${cid}`)))
  expect(results.filter(({ status }) => status !== 0)).toEqual([failure(2, `the request expects ${A}`)])
})

it('confines a deploy token to the aliases and the quota of its user', async () => {
  const ci = await served.user({ maxBytes: 30 }, { scope: 'deploy' })
  const other = await served.user()
  await outputOf(`alias set --wait site ${A}`)
  await outputOf(`--token ${ci.token} add --alias site --wait ${await file('own')}`)
  expect((await statusAndText(`--token ${ci.token} add --alias site ${await file('x'.repeat(40))}`)).text).toContain(
    'quota exceeded'
  )
  expect([await read('site'), await read(`${ci.name}:site`)]).toEqual(['a', 'own'])
  for (const command of ['alias show ', 'alias rm --force ', 'alias rollback ', 'get -o - @'])
    expect(await statusAndText(`--token ${other.token} ${command}${ci.name}:site`)).toEqual(
      failure(2, 'only its own aliases')
    )
  expect((await other.rest('GET /aliases')).lines).toEqual([[]])
  const byCid = `GET /aliases?cid=${String((await served.cluster.aliases.get(`${ci.name}:site`)).cid)}`
  expect((await served.root.rest(byCid)).lines).toEqual([[expect.objectContaining({ name: `${ci.name}:site` })]])
  expect((await other.rest(byCid)).lines).toEqual([[]])
  const uploader = await served.user({}, { scope: 'add-only' })
  expect((await uploader.add('text', 'alias=site')).status).toBe(403)
})

it('does not let pin commands remove or change the version of a user', async () => {
  const user = await served.user()
  await outputOf(`--token ${user.token} alias set --wait blog ${C}`)
  const [{ requestid }] = (await user.pinsvc('GET /pins')).lines[0].results
  expect((await user.pinsvc(`DELETE /pins/${requestid}`)).status).toBe(409)
  expect((await user.pinsvc(`POST /pins/${requestid}`, { cid: A })).status).toBe(409)
  expect((await user.rest(`PATCH /pins/${C}`, { name: 'other' })).status).toBe(409)
  expect((await user.rest(`POST /pins/${C}`)).status).toBe(200)
  expect((await user.rest(`DELETE /pins/${C}`)).status).toBe(200)
  expect((await user.rest(`DELETE /pins/${C}`)).status).toBe(409)
  expect(await read(`${user.name}:blog`)).toBe('c')
})

it.each([
  [`alias set a/b ${A}`, 1, 'invalid alias name'],
  [`alias set .. ${A}`, 1, 'invalid alias name'],
  [`alias set _cluster:bad ${A}`, 2, 'invalid alias name'],
  [`alias set nobody:bad ${A}`, 2, 'nobody'],
  [`alias set --keep 0 bad ${A}`, 2, 'cannot keep 0 versions'],
  [`alias set --follow-every 10m bad ${A}`, 2, 'cannot follow a CID'],
  ['alias set --follow-every 0s bad /ipns/a.example', 2, 'Use an interval'],
  ['alias set --rmin 2 --rmax 2 bad bafkqaale', 2, 'not enough peers'],
  ['alias set bad', 1, 'specify the CID'],
  ['alias set --keep 2 bad', 2, 'does not exist'],
  ['alias set --keep 2 --rmin 2 bad', 1, 'needs the CID'],
  ['alias rm bad@', 1, 'invalid version'],
  ['add --keep-daily 2 FILE', 1, '--keep-daily needs --alias'],
  ['add --keep 2 FILE', 1, '--keep needs --alias'],
  ['add --alias bad --keep 0 FILE', 2, 'cannot keep 0 versions'],
  ['add --alias bad --no-pin FILE', 2, 'Omit no-pin'],
  ['add --alias bad --redundancy standard FILE', 2, 'Select a policy']
])('refuses %s', async (line, status, text) => {
  expect(await statusAndText(line.replace('FILE', await file('file')))).toEqual(failure(status, text))
  expect(await outputOf('alias ls')).not.toContain('bad ')
})

it('prints no CID with -Q for a site that is refused', async () => {
  const site = join(directory, 'site')
  await mkdir(site)
  await writeFile(join(site, '_redirects'), '/a /b 301!')
  const refusal = await statusAndText(`add -Q -r --alias refused ${site}`)
  expect(refusal).toEqual(failure(2, '_redirects'))
  expect(refusal.text).not.toMatch(/^Qm/m)
})
