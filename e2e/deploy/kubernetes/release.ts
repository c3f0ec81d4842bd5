import { join } from 'node:path'
import { root } from '../../../scripts/lib/project.ts'
import type { Kubernetes } from './cluster.ts'

const CHART = join(root, 'deploy/helm/ipfs-cluster')
const TIMEOUT = '--timeout=10m'

/** A release of the chart with the name `ipfs-cluster`, in its own namespace. */
export class Release {
  readonly #cluster: Kubernetes
  readonly #namespace: string

  constructor(cluster: Kubernetes, namespace: string) {
    this.#cluster = cluster
    this.#namespace = namespace
  }

  /** Installs the chart under the `restricted` Pod Security Standard. */
  async install(values: string): Promise<void> {
    await this.kubectl('create', 'namespace', this.#namespace)
    await this.kubectl('label', 'namespace', this.#namespace, 'pod-security.kubernetes.io/enforce=restricted')
    await this.helm('install', CHART, `--set=image.repository=localhost/ipfs-cluster,image.tag=test,${values}`)
    await this.rollout()
  }

  async upgrade(values: string): Promise<void> {
    await this.helm('upgrade', CHART, '--reuse-values', `--set=${values}`)
    await this.rollout()
  }

  /** Waits until the pods are up to date and ready, and the leaving pods have been deleted. */
  async rollout(): Promise<void> {
    const set = 'statefulset/ipfs-cluster'
    const replicas = await this.kubectl('get', set, '--output=jsonpath={.spec.replicas}')
    await this.kubectl('wait', set, `--for=jsonpath={.status.replicas}=${replicas}`, TIMEOUT)
    await this.kubectl('rollout', 'status', set, TIMEOUT)
  }

  /** Runs the backup CronJob now, and returns its log. */
  async backUp(): Promise<string> {
    await this.kubectl('create', 'job', 'backup', '--from=cronjob/ipfs-cluster-backup')
    await this.kubectl('wait', 'job/backup', '--for=condition=Complete', TIMEOUT)
    return this.kubectl('logs', 'job/backup')
  }

  /** Runs a shell script in a pod. In the script, `ctl` runs the CLI. */
  exec(pod: number, script: string): Promise<string> {
    const prelude = 'ctl() { ipfs-cluster-ctl --force-http --timeout 120 "$@"; }; cd /data/ipfs-cluster'
    return this.kubectl('exec', `ipfs-cluster-${pod}`, '--', 'sh', '-ec', `${prelude}; ${script}`)
  }

  helm(command: string, ...args: string[]): Promise<string> {
    return this.#cluster.run('helm', [command, 'ipfs-cluster', ...args, `--namespace=${this.#namespace}`, TIMEOUT])
  }

  kubectl(...args: string[]): Promise<string> {
    return this.#cluster.run('kubectl', [`--namespace=${this.#namespace}`, ...args])
  }
}
