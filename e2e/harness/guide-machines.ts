import { cpSync, globSync, mkdirSync, symlinkSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { root } from '../../scripts/lib/project.ts'
import { QUICK } from './cluster.ts'
import { temporaryDirectory } from './directory.ts'
import { Reader } from './guide.ts'
import type { Machine } from './machines.ts'
import { Machines } from './machines.ts'
import { OUR_BINS } from './peer.ts'
import { runProgram } from './process.ts'
import { Terminal } from './terminal.ts'

/** Releases that the pages install. All of them are the programs of this repository. */
const VERSIONS = ['v0.1.0', 'v0.2.0']

const PROGRAMS = ['ipfs-cluster-service', 'ipfs-cluster-ctl', 'ipfs-cluster-follow']

/** Directory of a release whose archives the machines install. */
const RELEASE = process.env['IPFS_CLUSTER_RELEASE']

interface GuideMachine {
  readonly machine: Machine
  readonly terminal: Terminal
}

/**
 * The machines of the guide: `node1` has the address 10.0.0.1. A machine is created on first use, with the release
 * archives in `/root`.
 */
export class GuideMachines implements AsyncDisposable {
  /** Runs the commands of the pages on these machines. */
  readonly reader: Reader
  readonly #directory = temporaryDirectory()
  readonly #machines: Machines
  readonly #shared: readonly string[]
  readonly #made = new Map<string, Promise<GuideMachine>>()

  private constructor(machines: Machines, shared: readonly string[]) {
    this.#machines = machines
    this.#shared = [this.#directory.path, ...shared]
    this.reader = new Reader({
      terminalOf: (name) => this.terminal(name),
      replacements: new Map([
        // The machines have no DNS, and node1 is their web server.
        ['https://example.org/', 'http://10.0.0.1/'],
        // The sources of imports are served without TLS.
        ['https://primary.example.org', 'http://10.0.0.1:19094'],
        ['https://backup.example.org', 'http://10.0.0.4:19094'],
        ['https://pins.example.com', 'http://10.0.0.4:19097'],
        ['https://gateway.example.com', 'http://10.0.0.4:18080'],
        ['http://primary.internal:8080', 'http://10.0.0.1:18080'],
        ['http://backup.internal:8080', 'http://10.0.0.4:18080'],
        ['https://gateway.example.org', 'http://10.0.0.5:8080'],
        ['https://kubo.example.org', 'http://10.0.0.5:5001'],
        // The mock of systemd does not support the unit of nginx.
        ['systemctl reload nginx', 'nginx'],
        // The machines share the clock of the host. The guide sets a wrong one by a variable of the service.
        ['timedatectl set-ntp true', 'rm /etc/default/ipfs-cluster; systemctl restart ipfs-cluster-service']
      ])
    })
  }

  /**
   * @param shared - directories of the host that the machines can read
   * @param network - see `Machines.open`
   */
  static async open(shared: readonly string[] = [], network = '10.0.0'): Promise<GuideMachines> {
    const machines = new GuideMachines(await Machines.open(network), shared)
    for (const version of VERSIONS) {
      for (const program of PROGRAMS) await machines.#pack(program, version)
    }
    return machines
  }

  async terminal(name: string): Promise<Terminal> {
    const made = this.#made.get(name) ?? this.#make(name)
    this.#made.set(name, made)
    return (await made).terminal
  }

  /** Runs commands on a machine, and returns their output. Throws if any of them fails. */
  async run(name: string, commands: string): Promise<string> {
    const { output, failures } = await (await this.terminal(name)).run(commands)
    if (failures.length > 0) throw new Error(`failed on ${name}: ${failures.join('\n')}\n${output}`)
    return output
  }

  /** Writes a text file on a machine. */
  async write(name: string, path: string, text: string): Promise<void> {
    await this.run(name, `cat > ${path} <<'END_OF_FILE'\n${text}\nEND_OF_FILE`)
  }

  /** Destroys a machine. The next use of its name creates a new one. */
  async destroy(name: string): Promise<void> {
    const lost = await this.#made.get(name)
    this.#made.delete(name)
    lost?.machine.namespace.setCable('down')
    await lost?.terminal[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#made.keys()].map((name) => this.destroy(name)))
    await this.#machines[Symbol.asyncDispose]()
    this.#directory[Symbol.dispose]()
  }

  async #make(name: string): Promise<GuideMachine> {
    const machine = await this.#machines.add(Number(name.replace('node', '')))
    const terminal = new Terminal(machine, { name, env: QUICK, shared: this.#shared })
    const systemd = join(import.meta.dirname, 'programs/systemctl.sh')
    await terminal.run(`for name in systemctl journalctl; do ln -s ${systemd} /usr/local/sbin/$name; done`)
    await terminal.run(`cp ${this.#directory.path}/*/*.tar.gz .`)
    return { machine, terminal }
  }

  /** Copies the archive of the given release, or else creates one like it, with a link to the program. */
  async #pack(program: string, version: string): Promise<void> {
    const directory = join(this.#directory.path, version)
    mkdirSync(join(directory, program), { recursive: true })
    const archive = join(directory, `${program}_${version}_linux-amd64.tar.gz`)
    if (RELEASE !== undefined) {
      const [released] = globSync(resolve(root, RELEASE, `${program}_v*_linux-amd64.tar.gz`))
      if (released === undefined) throw new Error(`${RELEASE} has no archive of ${program} for linux-amd64`)
      return cpSync(released, archive)
    }
    symlinkSync(join(OUR_BINS, program), join(directory, program, program))
    if (program === 'ipfs-cluster-service') {
      // As in a release, this archive lacks the user unit of the follower.
      const filter = (path: string): boolean => !path.endsWith('follow@.service')
      cpSync(join(root, 'deploy/systemd'), join(directory, program, 'systemd'), { recursive: true, filter })
    }
    const { code, stderr } = await runProgram('tar', ['-czf', archive, '-C', directory, program])
    if (code !== 0) throw new Error(stderr)
  }
}
