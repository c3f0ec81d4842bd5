import type { AliasVersion } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { History, Promises, Workload } from './history.ts'
import type { Host } from './testbed.ts'

const ALIAS = 'edited'
const CLIENTS = ['ann', 'ben']

/** Clients that put new paths into one alias, through any peers. Each acknowledged path must end up in its newest version or in a fork. */
export class Edits implements Workload {
  readonly operations = ['edit']
  readonly #history: History
  readonly #replicas: number
  /** Each file contains its path. */
  readonly #acknowledged: string[] = []

  constructor(history: History) {
    this.#history = history
    this.#replicas = Math.min(2, history.testbed.hosts.length)
  }

  async run(): Promise<void> {
    const factors = { replicationFactorMin: this.#replicas, replicationFactorMax: this.#replicas }
    const params = { ...factors, wrap: true, alias: { name: ALIAS } }
    await Array.fromAsync(this.#history.testbed.hosts[0]!.client.add([fileOf('first')], params))
    await Promise.all(CLIENTS.map((name) => this.#edit(name)))
  }

  async findUnfinished(): Promise<string | undefined> {
    const { hosts } = this.#history.testbed
    const [heads = [], ...others] = await Promise.all(hosts.map(headsOf))
    const summaryOf = (versions: AliasVersion[]): string => versions.map(({ version }) => version).join()
    if (others.some((each) => summaryOf(each) !== summaryOf(heads))) return `the heads of ${ALIAS} differ between peers`
    const pending = heads.find(({ state }) => state === 'pending' || state === 'retrying')
    if (pending !== undefined) return `version ${pending.version} of ${ALIAS} is ${pending.state}`
    const listed = (await Promise.all(heads.map(({ cid }) => pathsOf(hosts[0]!, cid)))).flat()
    const lost = this.#acknowledged.find((path) => !listed.includes(path))
    return lost && `the acknowledged edit ${lost} is neither in the newest version nor in a fork`
  }

  async promises(): Promise<Promises> {
    const kept = (await headsOf(this.#history.testbed.hosts[0]!)).map(({ cid, version }) => ({
      cid,
      label: `version ${version} of ${ALIAS}`,
      isCertain: true,
      minReplicas: this.#replicas,
      async matches(host: Host) {
        for (const path of await pathsOf(host, cid)) if ((await read(host, cid, path)) !== path) return false
        return true
      }
    }))
    return { kept, freed: [] }
  }

  async #edit(client: string): Promise<void> {
    const history = this.#history
    const random = history.random(`edits of ${client}`)
    for (let count = 0; !history.isOver; count++) {
      const path = `${client}${count}`
      const host = history.pickHost(random)
      const response = await history.attempt({ name: 'edit', host, subject: path }, (options) =>
        host.client.aliases.put(ALIAS, path, [fileOf(path)], options)
      )
      if (response !== undefined) this.#acknowledged.push(path)
      await history.pause(random.uniform(1000, 6000))
    }
  }
}

function fileOf(path: string) {
  return { type: 'file', name: path, content: [Buffer.from(path)] } as const
}

/** The newest version, and the forks. */
async function headsOf({ client }: Host): Promise<AliasVersion[]> {
  const { versions } = await client.aliases.get(ALIAS, { signal: AbortSignal.timeout(10_000) })
  return versions.filter(({ isFork }, position) => position === 0 || isFork)
}

async function pathsOf({ peer }: Host, root: CID): Promise<string[]> {
  const response = await peer.callNode(`ls?arg=${root.toString()}`, { signal: AbortSignal.timeout(10_000) })
  const { Objects } = (await response.json()) as { Objects: { Links: { Name: string }[] }[] }
  return Objects.flatMap(({ Links }) => Links.map(({ Name }) => Name))
}

async function read({ peer }: Host, root: CID, path: string): Promise<string> {
  return (await peer.callNode(`cat?arg=${root.toString()}/${path}`)).text()
}
