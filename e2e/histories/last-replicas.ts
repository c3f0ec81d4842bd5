import { closeSync, openSync, readdirSync, readFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import type { CID } from 'multiformats/cid'
import type { Random } from '../../packages/simulator/src/platform/random.ts'
import type { History, Promises, Workload } from './history.ts'
import type { Host } from './testbed.ts'

const FILE_SIZE = 2000

/** Directories of one history. Each makes every drain of its peer wait. */
const MAX_DIRECTORIES = 4

/** A directory with one replica, of whose two files one gets damaged. */
interface Directory {
  readonly name: string
  readonly cid: CID
  /** The CID of the other file. */
  readonly intact: CID
  /** How the operator ends the damage after the faults. */
  readonly remedy: 'add-again' | 'accept-loss'
}

/** Damages last replicas. Their other files must stay, whatever the faults, the drains and the collections do. */
export class LastReplicas implements Workload {
  readonly operations = ['damage']
  readonly #history: History
  readonly #directories: Directory[] = []
  readonly #remedied = new Set<Directory>()

  constructor(history: History) {
    this.#history = history
  }

  async run(): Promise<void> {
    const history = this.#history
    const random = history.random('last replicas')
    for (let round = 0; !history.isOver; round++) {
      const isDue = !history.hasSucceeded('damage') || round % 15 === 0
      if (isDue && this.#directories.length < MAX_DIRECTORIES) await this.#damageNew(`damaged${round}`, random)
      await this.#checkDrains(history.pickHost(random))
      await history.pause(3000)
    }
  }

  async findUnfinished(): Promise<string | undefined> {
    const { testbed } = this.#history
    const host = testbed.hosts[0]!
    for (const directory of this.#directories.filter((each) => !this.#remedied.has(each))) {
      const { name, cid, intact, remedy } = directory
      // The remedies would hide this loss.
      if (await lackAll(testbed.hosts, intact)) return `no node has the intact file of ${name}`
      if (remedy === 'add-again') await this.#upload(name, host, ['damaged'])
      else {
        await host.client.peersUpgrade()
        const { code, stdout, stderr } = await testbed.ctl(host, 'verify', '--accept-loss', String(cid))
        // A move or a power loss can have undone the damage.
        if (code !== 0 && !stderr.includes('no loss to accept')) return `${name}: ${stdout}${stderr}`
      }
      this.#remedied.add(directory)
    }
    return undefined
  }

  async promises(): Promise<Promises> {
    const kept = this.#directories.map(({ name, cid, remedy }) => ({
      cid,
      label: name,
      isCertain: true,
      minReplicas: 1,
      isIncomplete: remedy === 'accept-loss',
      matches: async ({ client }: Host) => {
        const chunks = client.content(`${String(cid)}/intact`, { signal: AbortSignal.timeout(60_000) })
        return this.#bytesOf(name, 'intact').equals(Buffer.concat(await Array.fromAsync(chunks)))
      }
    }))
    return { kept, freed: [] }
  }

  async #damageNew(name: string, random: Random): Promise<void> {
    const history = this.#history
    const host = history.pickHost(random)
    const added = await history.attempt({ name: 'add-last', host, subject: name }, ({ signal }) =>
      this.#upload(name, host, ['damaged', 'intact'], signal)
    )
    const [intact, cid] = added?.result.slice(-2) ?? []
    if (intact === undefined || cid === undefined) return
    const remedy = this.#directories.length % 2 === 0 ? 'accept-loss' : 'add-again'
    this.#directories.push({ name, cid, intact, remedy })
    await history.attempt({ name: 'damage', host, subject: String(cid) }, async (options) => {
      for (const { peer } of history.testbed.hosts) corruptBlock(peer.directory, this.#bytesOf(name, 'damaged'))
      await Array.fromAsync(host.client.verify(cid, options))
    })
  }

  /** @throws Error if a drain is complete although only the drained peer has an intact file */
  async #checkDrains(host: Host): Promise<void> {
    const { hosts } = this.#history.testbed
    const options = { signal: AbortSignal.timeout(5000) }
    const isAbandoned = async (drained: Host, { cid, intact }: Directory): Promise<boolean> => {
      await host.client.allocation(cid, options)
      const others = hosts.filter((other) => other !== drained)
      return (await host.client.peerDrainProgress(drained.id, options)).left === 0 && lackAll(others, intact, options)
    }
    const states = await host.client.schedulingStates(options).catch(() => [])
    for (const drained of hosts.filter(({ id }) => states.some(({ peer, kind }) => peer === id && kind === 'drain')))
      for (const directory of this.#directories)
        if (await isAbandoned(drained, directory).catch(() => false))
          throw new Error(
            `the drain of ${drained.name} is complete, but only it has the intact file of ${directory.name}`
          )
  }

  /** Adds files in a directory with one replica. @returns the CIDs of the files, and then that of the directory */
  async #upload(name: string, { client }: Host, files: readonly string[], signal?: AbortSignal): Promise<CID[]> {
    const entries = files.map((file) => ({ type: 'file', name: file, content: [this.#bytesOf(name, file)] }) as const)
    const params = { name, wrap: true, replicationFactorMin: 1, replicationFactorMax: 1 }
    const outputs = await Array.fromAsync(client.add(entries, params, { signal }))
    return outputs.flatMap(({ cid }) => cid ?? [])
  }

  #bytesOf(name: string, file: string): Buffer {
    return this.#history.random(`${name}/${file}`).fill(Buffer.alloc(FILE_SIZE))
  }
}

/** Changes one byte of some content in the files of an IPFS node. The node still lists the pin and the block. */
export function corruptBlock(directory: string, content: Uint8Array): void {
  const segments = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.car'))
  for (const path of segments.map((segment) => join(directory, segment))) {
    const start = readFileSync(path).indexOf(content)
    if (start < 0) continue
    const file = openSync(path, 'r+')
    writeSync(file, Uint8Array.of(content[1000]! ^ 1), 0, 1, start + 1000)
    closeSync(file)
  }
}

/** @throws if a node does not respond */
async function lackAll(hosts: readonly Host[], cid: CID, options: { signal?: AbortSignal } = {}): Promise<boolean> {
  for (const { peer } of hosts) {
    const response = await peer.callNode(`block/stat?arg=${String(cid)}&offline=true`, options)
    if (!(await response.text()).includes('not found')) return false
  }
  return true
}
