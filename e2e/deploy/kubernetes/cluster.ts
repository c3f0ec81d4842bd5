import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { copyProgram, PROGRAMS } from '../../../scripts/lib/release/program-files.ts'
import { pathOf, toolsPath } from '../../../scripts/lib/testing/prerequisites.ts'
import { temporaryDirectory } from '../../harness/directory.ts'
import { Program, runProgram } from '../../harness/process.ts'
import type { RunOptions } from '../../harness/process.ts'

const START_TIMEOUT = 600_000

/**
 * A Kubernetes cluster that has the image `localhost/ipfs-cluster:test`: the one in `IPFS_CLUSTER_KUBECONFIG`, or a new
 * node in its own namespaces.
 */
export class Kubernetes {
  #options: RunOptions = {}
  #directory: Disposable | undefined
  #node: Program | undefined

  async start(): Promise<void> {
    const directory = temporaryDirectory()
    this.#directory = directory
    const env = { HOME: directory.path, PATH: toolsPath() }
    const given = process.env['IPFS_CLUSTER_KUBECONFIG']
    if (given !== undefined) {
      this.#options = { env: { ...env, KUBECONFIG: given } }
      return
    }
    const programs = join(directory.path, 'programs')
    for (const program of PROGRAMS) copyProgram(program, programs)
    copyFileSync(process.execPath, join(programs, 'bin/node'))
    const tools = pathOf('kubernetes')
    this.#node = new Program(join(import.meta.dirname, 'node.sh'), [tools, directory.path], { env })
    await this.#node.waitFor(/Kubernetes is ready/, START_TIMEOUT)
    this.#options = {
      env: { ...env, PATH: `${tools}/k8s/bin:${env.PATH}`, KUBECONFIG: join(directory.path, 'kubeconfig') },
      prefix: ['nsenter', `--net=/proc/${this.#node.pid}/ns/net`]
    }
  }

  /**
   * Runs a client of the cluster, and returns its standard output.
   *
   * @throws Error with the output if it fails
   */
  async run(program: 'helm' | 'kubectl', args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await runProgram(program, args, this.#options)
    if (code !== 0) throw new Error(`${program} ${args.join(' ')} exited with ${code}:\n${stdout}${stderr}`)
    return stdout
  }

  async stop(): Promise<void> {
    // The script is the init process of its PID namespace, so all pods end with it.
    this.#node?.child.stdin?.end()
    await this.#node?.exited
    this.#directory?.[Symbol.dispose]()
  }
}
