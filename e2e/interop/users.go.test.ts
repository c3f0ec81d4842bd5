import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { hasPin } from '../api/proxy.shared.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'
import type { Outcome } from '../harness/process.ts'
import { until } from '../harness/until.ts'
import { files, store } from './kubo-rpc.shared.ts'

const ROOT = 'root:secret'
const CLOSED = Object.fromEntries(
  ['RESTAPI', 'PINSVCAPI', 'IPFSPROXY'].map((api) => [`CLUSTER_${api}_BASICAUTHCREDENTIALS`, ROOT])
)

function outputOf({ code, stdout, stderr }: Outcome): string {
  if (code !== 0) throw new Error(`exit code ${code}:\n${stdout}${stderr}`)
  return stdout.trim()
}

needs('go-release', 'kubo').describe('users in a cluster with a Go peer', () => {
  const stack = new AsyncDisposableStack()
  let ours: Peer
  let go: Peer

  async function rest(request: string, login = ROOT, body?: object): Promise<string> {
    const [method, path] = request.split(' ')
    const headers = { authorization: `Basic ${btoa(login)}` }
    const response = await fetch(`${ours.rest}${path}`, { method, headers, body: JSON.stringify(body) })
    if (!response.ok) throw new Error(`${request}: ${await response.text()}`)
    return response.text()
  }

  /** Adds a user, and returns a token. */
  async function addUser(name: string): Promise<string> {
    await rest('POST /users', ROOT, { name })
    return (JSON.parse(await rest('POST /tokens', ROOT, { user: name })) as { token: string }).token
  }

  const newCid = (content: string): Promise<string> => store(ours.ipfsRpc, files({ file: content }))

  async function pinEverywhere(cid: string, login: string): Promise<void> {
    await rest(`POST /pins/${cid}?name=MARKED`, login)
    await until(async () => (await rest(`GET /pins/${cid}`)).match(/"status":"pinned"/g)?.length === 2)
  }

  function ipfs(args: string[], stdin = ''): Promise<Outcome> {
    const env = { HOME: ours.directory, IPFS_TELEMETRY: 'off' }
    return runProgram(pathOf('kubo'), args, { env, stdin, prefix: ours.prefix })
  }

  beforeAll(async () => {
    const cluster = stack.use(new TestCluster({ namespace: stack.use(await Namespace.open()) }))
    go = await cluster.add(pathOf('go-release'))
    ours = await cluster.add(OUR_BINS, { ipfsPort: undefined, env: CLOSED })
    await pinEverywhere(await newCid('of the operator'), ROOT)
    outputOf(await ipfs(['init', '--profile=test']))
  })
  afterAll(() => stack.disposeAsync())

  it('cause no log messages on the Go peer other than those of ordinary pins', async () => {
    const before = go.daemon.stderr
    const login = `x:${await addUser('dora')}`
    await pinEverywhere(await newCid('quiet'), login)
    const lines = go.daemon.stderr.slice(before.length).trim().split('\n')
    // The fields after the time are the level, the logger and the source line.
    const isRoutine = (line: string): boolean =>
      line.includes('INFO') && before.includes(line.split('\t').slice(1, 4).join('\t'))
    expect(lines.filter((line) => !isRoutine(line))).toEqual([])
    expect(lines.join()).not.toMatch(/dora|MARKED/)
  })

  it("add and list with Go's ctl", async () => {
    const login = ['--force-http', '--basic-auth', `alice:${await addUser('alice')}`]
    const goCtl = async (...args: string[]): Promise<string> =>
      outputOf(await ours.ctlOf(pathOf('go-release'), ...login, ...args))
    const cid = await newCid('in a CAR')
    const car = join(ours.directory, 'site.car')
    await writeFile(car, await (await fetch(`${ours.ipfsRpc}/dag/export?arg=${cid}`, { method: 'POST' })).bytes())
    expect(await goCtl('add', '--format', 'car', '--local', '--wait', '--name', 'site', car)).toContain(`added ${cid}`)
    expect((await goCtl('pin', 'ls')).split('\n')).toEqual([expect.stringContaining(`${cid} | site | PIN`)])
  })

  it('pin with ipfs pin remote', async () => {
    const port = ours.env['CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS']?.split('/').at(-1)
    outputOf(await ipfs(['pin', 'remote', 'service', 'add', 'team', `http://127.0.0.1:${port}`, await addUser('bob')]))
    const remote = async (...args: string[]): Promise<string> =>
      outputOf(await ipfs(['pin', 'remote', ...args, '--service=team']))
    const cid = await newCid('remote')
    for (const name of ['first', 'second']) await remote('add', `--name=${name}`, cid)
    expect(await remote('ls')).toBe(`${cid}\tpinned\tsecond\n${cid}\tpinned\tfirst`)
    await remote('rm', '--name=second')
    expect(await remote('ls')).toBe(`${cid}\tpinned\tfirst`)
  })

  it("use Kubo's CLI through the proxy", async () => {
    const login = [`--api=${ours.env['CLUSTER_IPFSPROXY_LISTENMULTIADDRESS']}`, `--api-auth=${await addUser('carol')}`]
    const cid = outputOf(await ipfs([...login, 'add', '-Q'], 'through the proxy'))
    expect(outputOf(await ipfs([...login, 'cat', cid]))).toBe('through the proxy')
    expect(outputOf(await ipfs([...login, 'pin', 'ls']))).toBe(`${cid} recursive`)
    expect((await ipfs([...login, 'swarm', 'peers'])).stderr).toContain('lacks the permission admin:write')
  })

  it('keep their pins after an unpin on the Go peer', async () => {
    const login = `x:${await addUser('erin')}`
    const cid = await newCid('still wanted')
    await pinEverywhere(cid, login)
    outputOf(await go.ctl('pin', 'rm', cid))
    await until(() => hasPin(go, cid))
    expect(await rest('GET /pins?filter=error', login)).not.toContain('an operator removed the pin')
  })
})
