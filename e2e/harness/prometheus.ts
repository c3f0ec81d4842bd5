import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryDirectory } from './directory.ts'
import type { Peer } from './peer.ts'
import { freePorts } from './ports.ts'
import { Program } from './process.ts'

/** One series of the result of a query. */
export interface Sample {
  readonly metric: Readonly<Record<string, string>>
  readonly value: readonly [time: number, value: string]
}

/** URL of the metrics of a peer that was started with `CLUSTER_METRICS_PROMETHEUSENDPOINT`. */
export function metricsUrl({ env }: Pick<Peer, 'env'>): string {
  const [, , host = '', , port = ''] = env.CLUSTER_METRICS_PROMETHEUSENDPOINT?.split('/') ?? []
  return `http://${host}:${port}/metrics`
}

/** A Prometheus that scrapes peers. */
export class Prometheus implements AsyncDisposable {
  readonly #url: string
  readonly #directory: ReturnType<typeof temporaryDirectory>
  readonly #program: Program

  private constructor(url: string, directory: ReturnType<typeof temporaryDirectory>, program: Program) {
    this.#url = url
    this.#directory = directory
    this.#program = program
  }

  /**
   * @param peers - by their value of the label `instance`
   * @param intervalMs - time between scrapes, which is also the timeout of a scrape
   */
  static async start(peers: Readonly<Record<string, Pick<Peer, 'env'>>>, intervalMs = 500): Promise<Prometheus> {
    const directory = temporaryDirectory()
    const [port = 0] = await freePorts(1)
    const targets = Object.entries(peers).map(([instance, peer]) => ({
      targets: [new URL(metricsUrl(peer)).host],
      labels: { instance }
    }))
    const config = {
      global: { scrape_interval: `${intervalMs}ms`, scrape_timeout: `${intervalMs}ms` },
      scrape_configs: [{ job_name: 'ipfs-cluster', static_configs: targets }]
    }
    // YAML includes JSON.
    writeFileSync(join(directory.path, 'prometheus.yml'), JSON.stringify(config))
    const program = new Program('prometheus', [
      `--config.file=${directory.path}/prometheus.yml`,
      `--storage.tsdb.path=${directory.path}/data`,
      `--web.listen-address=127.0.0.1:${port}`
    ])
    await program.waitFor(/Server is ready to receive web requests/)
    return new Prometheus(`http://127.0.0.1:${port}`, directory, program)
  }

  /** Evaluates an expression at the present time. */
  async query(expression: string): Promise<readonly Sample[]> {
    const response = await fetch(`${this.#url}/api/v1/query?${new URLSearchParams({ query: expression }).toString()}`)
    const { data, error } = (await response.json()) as { data?: { result: Sample[] }; error?: string }
    if (data === undefined) throw new Error(`${expression}: ${error}`)
    return data.result
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#program.stop('SIGKILL')
    this.#directory[Symbol.dispose]()
  }
}
