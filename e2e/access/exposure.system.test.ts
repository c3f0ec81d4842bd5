/** Checks the table of who can read, list and destroy content in docs/concepts/security.md. */
import { expect, it } from '@jest/globals'
import { chmodSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Machines } from '../harness/machines.ts'
import type { Machine } from '../harness/machines.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { Program, runProgram } from '../harness/process.ts'
import type { Outcome, RunOptions } from '../harness/process.ts'
import { call } from '../harness/public-network.ts'
import { until } from '../harness/until.ts'
import { fromAccount, fromHost, fromPage, merge } from './exposure.shared.ts'
import type { Findings, Target } from './exposure.shared.ts'

const ROOT = join(import.meta.dirname, '../..')
const CONTENT = 'a private contract'

/** A home directory on a machine, in which its owner types commands. Everybody can enter it. */
class Owner {
  readonly machine: Machine
  readonly home: string
  readonly #parts: AsyncDisposableStack
  readonly #options: RunOptions

  constructor(parts: AsyncDisposableStack, machine: Machine) {
    this.#parts = parts
    this.machine = machine
    this.home = parts.use(temporaryDirectory()).path
    chmodSync(this.home, 0o755)
    const env = { HOME: this.home, PATH: `${OUR_BINS}:${process.env.PATH}` }
    this.#options = { env, cwd: this.home, prefix: machine.namespace.prefix }
  }

  /** Sets a variable for all later commands. */
  export(name: string, value: string): void {
    Object.assign(this.#options.env ?? {}, { [name]: value })
  }

  try(line: string): Promise<Outcome> {
    return runProgram('sh', ['-c', line], this.#options)
  }

  async run(line: string): Promise<string> {
    const { code, stdout, stderr } = await this.try(line)
    if (code !== 0) throw new Error(`${line} has failed:\n${stdout}${stderr}`)
    return stdout.trim()
  }

  async start(line: string): Promise<void> {
    const program = new Program('sh', ['-c', `exec ${line}`], this.#options)
    this.#parts.defer(async () => void (await program.stop()))
    await program.waitFor(/IPFS Cluster is READY/, 180_000)
  }

  async startPeer(flags: string): Promise<string> {
    await this.run(`ipfs-cluster-service init --embedded-ipfs ${flags}`)
    await this.start('ipfs-cluster-service daemon')
    return this.add()
  }

  async add(): Promise<string> {
    await until(async () => (await this.try('ipfs-cluster-ctl health ready')).code === 0)
    return this.run(`echo '${CONTENT}' | ipfs-cluster-ctl add --quieter --wait -`)
  }
}

/** Starts a peer as its guide says, and pins {@link CONTENT}. Returns the CID, and the owner's command for that peer. */
type Setup = (owner: Owner, other: Owner) => Promise<{ cid: string; ctl?: string }>

const SETUPS: Readonly<Record<string, Setup>> = {
  'Quick start': async (owner) => ({ cid: await owner.startPeer('') }),
  'Private profile': async (owner) => ({ cid: await owner.startPeer('--ipfs-profile private') }),
  Production: async (owner) => ({ cid: await owner.startPeer('--production') }),
  async 'Follower of a private cluster'(owner, operator) {
    const cid = await operator.startPeer('--production')
    const invitation = /icj_\S+/.exec(await operator.run('ipfs-cluster-ctl peers invite --follower'))?.[0]
    await owner.run(`ipfs-cluster-follow friends init ${invitation}`)
    await owner.start('ipfs-cluster-follow friends run')
    await until(async () => /^pinned/m.test(await owner.run('ipfs-cluster-follow friends list')))
    return { cid, ctl: 'ipfs-cluster-ctl --host /unix$HOME/.ipfs-cluster-follow/friends/api-socket' }
  },
  async 'Image with an exposed REST API'(owner) {
    mkdirSync(join(owner.home, 'volume'))
    owner.export('IPFS_CLUSTER_PATH', join(owner.home, 'volume'))
    owner.export('IPFS_CLUSTER_CONSENSUS', 'crdt')
    owner.export('IPFS_CLUSTER_EMBEDDED_IPFS', 'true')
    owner.export('CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS', '/ip4/0.0.0.0/tcp/9094')
    // The entry point sees the user of the image, for which it needs no su-exec.
    await owner.start(`unshare --map-user=1000 --map-group=100 sh ${ROOT}/deploy/docker/entrypoint.sh daemon`)
    return { cid: await owner.add() }
  }
}

/** The cells of each row, by the text of its first cell up to a colon. */
function documentedTable(): Map<string, string[]> {
  const [, section = ''] = readFileSync(join(ROOT, 'docs/concepts/security.md'), 'utf8').split('\n## ')
  const rows = section.match(/^\|.*\|$/gm)?.slice(2) ?? []
  const cells = rows.map((row) => row.split('|').map((cell) => cell.trim()))
  return new Map(cells.map(([, name = '', ...others]) => [name.split(':')[0] ?? '', others.slice(0, -1)]))
}

/** A Kubo that is in no cluster asks the node for the content. */
async function fromPublicNode(target: Target, nodeId: string, { namespace }: Machine): Promise<Findings> {
  using directory = temporaryDirectory()
  const kubo = await startKubo(pathOf('kubo'), directory.path, namespace)
  try {
    await call(kubo.rpc, `swarm/connect?arg=/ip4/${target.machine.host}/tcp/4001/p2p/${nodeId}`).catch(() => {})
    const bytes = await call(kubo.rpc, `cat?arg=${target.cid}&timeout=10s`).catch(() => '')
    return { canRead: String(bytes).includes(CONTENT), canList: false }
  } finally {
    await kubo.kill()
  }
}

needs('kubo', 'chromium').describe('who can read, list and destroy content', () => {
  it('has a setup for each row of the table', () => {
    expect([...documentedTable().keys()]).toEqual(Object.keys(SETUPS))
  })

  it.each(Object.entries(SETUPS))('%s', async (name, setUp) => {
    await using parts = new AsyncDisposableStack()
    const machines = parts.use(await Machines.open())
    const owner = new Owner(parts, await machines.add())
    const other = new Owner(parts, await machines.add())
    const outsider = await machines.add()
    const { cid, ctl = 'ipfs-cluster-ctl' } = await setUp(owner, other)
    const target = { machine: owner.machine, home: owner.home, cid, content: CONTENT }
    const summarize = async ({ canRead, canList }: Findings): Promise<string> => {
      const isPinned = /: PINNED/.test((await owner.try(`${ctl} status --local ${cid}`)).stdout)
      const abilities = [canRead && 'read', canList && 'list', !isPinned && 'destroy'].filter(Boolean)
      return abilities.join(', ') || 'nothing'
    }
    const { ipfs } = JSON.parse(await owner.run(`${ctl} --enc json id`)) as { ipfs: { id: string } }

    const account = await summarize(await fromAccount(target))
    const page = await summarize(await fromPage(target, pathOf('chromium')))
    const asNode = await fromPublicNode(target, ipfs.id, outsider)
    const network = await summarize(asNode)
    const lan = await summarize(merge(asNode, await fromHost(target, outsider)))
    const canRead = (await owner.try(`${ctl} get --output - ${cid}`)).stdout.includes(CONTENT)
    const canList = (await owner.try(`${ctl} pin ls`)).stdout.includes(cid)
    await owner.try(`${ctl} pin rm --wait ${cid}`)
    expect([await summarize({ canRead, canList }), account, page, lan, network]).toEqual(documentedTable().get(name))
  })

  it('would notice an open peer', async () => {
    await using parts = new AsyncDisposableStack()
    const owner = new Owner(parts, await parts.use(await Machines.open()).add())
    owner.export('CLUSTER_PROTECTAPIS', 'false')
    const cid = await owner.startPeer('--ipfs-profile private')
    const findings = await fromAccount({ machine: owner.machine, home: owner.home, cid, content: CONTENT })
    expect(findings).toEqual({ canRead: true, canList: true })
    expect(await owner.run('ipfs-cluster-ctl pin ls')).toBe('')
  })
})
