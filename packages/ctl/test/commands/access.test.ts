import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { ctlAt, rowsOf, run } from '../run.ts'

const served = new ServedPeer()
let directory: string

beforeAll(async () => {
  directory = await temporaryDirectory()
})
afterAll(() => removeDirectory(directory))

/** Runs a command with a token, or as the administrator. */
const ctl = (line: string, token?: string, terminal?: Parameters<typeof run>[2]): ReturnType<typeof ctlAt> =>
  ctlAt(served, line, {
    login: token === undefined ? undefined : [],
    env: token ? { CLUSTER_TOKEN: token } : {},
    terminal
  })

async function outputOf(...args: Parameters<typeof ctl>): Promise<string> {
  const outcome = await ctl(...args)
  if (outcome.status !== 0) throw new Error(`${args[0]}: ${outcome.stdout}${outcome.stderr}`)
  return outcome.stdout.trimEnd()
}

it('adds, changes and removes a user', async () => {
  await outputOf('user add alice --max-bytes 1GB')
  await outputOf('user set alice --max-pins 5')
  expect(rowsOf(await outputOf('user ls'))).toContain('alice | user | 0 B of 1.0 GB | 0 of 5 | 0 of 100 | 0 | -')
  await outputOf('user rm alice')
  expect(await ctl('user show alice')).toMatchObject({ status: 2, stderr: expect.stringContaining('user ls') })
})

it('warns of a quota for a role that has none', async () => {
  const warning = { status: 0, stderr: expect.stringContaining('no effect for the role "admin"') }
  expect(await ctl('user add carol --role admin --max-bytes 1GB')).toMatchObject(warning)
  expect(await ctl('user set carol --max-pins 5')).toMatchObject(warning)
  expect(await ctl('user set carol --role viewer')).toMatchObject({ status: 0, stderr: '' })
  expect(await ctl('user set carol --role user --max-pins 5')).toMatchObject({ status: 0, stderr: '' })
})

it('creates a token, and revokes it without sending its secret', async () => {
  const { name } = await served.user()
  const token = await outputOf(`token add --user ${name} --scope add-only --max-bytes 1MB --expire-in 1h`)
  expect(rowsOf(await outputOf('whoami', token))).toEqual(
    expect.arrayContaining([`User | ${name}`, 'Upload limit | 1.0 MB'])
  )
  const { stderr } = await ctl(`--debug token rm ${token}`)
  expect(stderr).toContain(`/tokens/${token.split('_')[1]}\n`)
  expect(await outputOf(`token ls --user ${name}`)).toMatch(/add-only +revoked/)
  expect(await ctl('whoami', token)).toMatchObject({ status: 2, stderr: expect.stringContaining('was revoked') })
})

it('revokes all tokens of a user', async () => {
  const { name, token } = await served.user()
  expect(await ctl(`token rm --all-of ${name}`)).toMatchObject({
    status: 0,
    stdout: '',
    stderr: `Revoked all tokens of ${name}.\n`
  })
  expect((await ctl('whoami', token)).stderr).toContain('was revoked')
})

it.each([
  ['token rm --all-of', '12D3KooWA768LzHMatxkjD1f9DrYW375GZJr6MHPCNEdDtHeTNRt'],
  ['user rm', '12D3KooWHVXoJnv2ifmr9K6LWwJPXxkfvzZRHzjiTZMvybeTnwPy'],
  ['user rm --revoke', '12D3KooWKmHBwzDQUeKJhWjDEuDmvwCApkFrFRLWRuqmCCPT2eSG']
])('%s names a peer that the user has trusted, with the command that revokes it', async (command, peer) => {
  const { name, token } = await served.user({ role: 'admin' })
  await outputOf(`peers set --trust ${peer}`, token)
  const { status, stdout, stderr } = await ctl(`${command} ${name}`)
  expect(status).toBe(0)
  expect(rowsOf(stdout).slice(1)).toEqual([expect.stringContaining(`peer | ${peer} | ${name} | trusted since`)])
  expect(stderr).toContain(`peers that ${name} has invited are still trusted`)
  expect(stderr).toContain(`\n  ipfs-cluster-ctl peers rm --revoke ${peer}\n`)
  expect(stderr).not.toMatch(/add --revoke|Revoked the listed/)
  await outputOf(`peers rm --revoke ${peer}`)
})

it('sends the addresses for an invitation, and prints only the command to standard output', async () => {
  const given = ['/ip4/203.0.113.4/tcp/9096', '/dns6/node1.example/tcp/9096']
  const addresses = [...given, '/ip4/10.0.0.1/tcp/9096']
  const command = 'ipfs-cluster-service init --join icj_x'
  const invitation = { id: '00ab', addresses, token: 'icj_x', command, expires: '2026-12-19T10:00:00Z' }
  await using peer = await cannedPeer((request) => ({
    document: request === 'GET /version' ? { version: '1.1.6+ts.0.1.0' } : invitation
  }))
  expect(
    await run(['--host', peer.host, 'peers', 'invite', ...given.map((each) => `--address=${each}`)])
  ).toMatchObject({
    status: 0,
    stdout: `${command}\n`,
    stderr: expect.stringContaining(`Invitation 00ab has these addresses: ${addresses.join(', ')}.`)
  })
  expect(JSON.parse(peer.bodies.at(-1) ?? '')).toMatchObject({ addresses: given })
})

it.each(['text', 'table'])('runs the pin commands as a user without a refusal, with --enc %s', async (encoding) => {
  const { name, token } = await served.user()
  const file = join(directory, name)
  await writeFile(file, name)
  const cid = await outputOf(`add --wait --quieter ${file}`, token)
  const other = await outputOf(`add --cid-version 1 --local --quieter ${file}`, token)
  for (const line of [
    `pin add --wait --name mine ${cid}`,
    `pin set --name mine ${cid} ${other}`,
    `pin set --metadata a=b ${cid}`,
    `pin update --wait ${cid} ${other}`,
    'pin ls --newest --name mine',
    'status',
    'status --local',
    `recover ${cid}`,
    `user ls --cid ${other}`,
    `user show ${name}`,
    `pin rm --wait ${other}`
  ]) {
    expect(await outputOf(`--enc ${encoding} ${line}`, token)).toMatch(new RegExp(`${cid}|${other}`))
  }
  expect(await outputOf('pin ls --count', token)).toBe('1')
  expect(await outputOf('status --count', token)).toMatch(/pinned +1/)
  expect(await outputOf(`get --output - ${cid}`, token)).toBe(name)
  expect(served.audited.filter(({ caller, status }) => caller.user === name && status !== 200)).toEqual([])
})

it('uses HTTPS for a token unless all hosts are local', async () => {
  const { token } = await served.user()
  const { stderr } = await ctl(`--debug --host ${served.restAddress.replace('127.0.0.1', '0.0.0.0')} whoami`, token)
  expect(stderr).toContain('GET: https://0.0.0.0')
})

it.each([
  ['user add', 'specify the name'],
  ['user add bob --role boss', 'unknown role'],
  ['user add bob --max-bytes much', 'invalid size'],
  ['user set bob', 'specify --role'],
  ['token add bob', 'unexpected argument'],
  ['token add user', 'unexpected argument "user". Use --user'],
  ['ipfs gc local', 'unexpected argument "local". Use --local'],
  ['pin rm bafkqaaa dry-run', 'unexpected argument "dry-run". Use --dry-run'],
  ['pin rm dry-run bafkqaaa', 'unexpected argument "dry-run". Use --dry-run'],
  ['pin rm dryrun bafkqaaa', 'Use --dry-run as a flag'],
  ['pin rm bafkqaaa -- --dry-run', 'Use --dry-run as a flag'],
  ['token add --user=', '--user is empty'],
  ['token rm', 'specify a token ID'],
  ['token rm icj_x', 'specify the ID of the invitation'],
  ['backup restore /absent', 'no such file'],
  ['--token a\r\nb whoami', 'invalid characters']
])('rejects %j', async (line, message) => {
  expect(await ctl(line)).toMatchObject({ status: 1, stderr: expect.stringContaining(message) })
})
