import { Namespace } from './namespace.ts'

/** A simulated machine: a network namespace with an address in a common network. */
export interface Machine {
  readonly namespace: Namespace
  readonly host: string
}

/** Machines connected by a switch. */
export class Machines implements AsyncDisposable {
  readonly #parts = new AsyncDisposableStack()
  readonly #hub: Namespace
  readonly #network: string
  #count = 0

  private constructor(hub: Namespace, network: string) {
    this.#hub = this.#parts.use(hub)
    this.#network = network
    hub.becomeSwitch()
  }

  /** @param network - first three numbers of their IPv4 addresses, or an IPv6 prefix that ends in `::` */
  static async open(network = '10.78.0'): Promise<Machines> {
    return new Machines(await Namespace.open(), network)
  }

  /** @param number - last number of the address. Default: the next one */
  async add(number = ++this.#count): Promise<Machine> {
    const host = `${this.#network}${this.#network.endsWith('::') ? '' : '.'}${number}`
    const namespace = this.#parts.use(await Namespace.open())
    namespace.connectToSwitch(this.#hub, host)
    return { namespace, host }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#parts.disposeAsync()
  }
}
