import type { Startable, Transport } from '@libp2p/interface'
import { stop, transportSymbol } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

type Factory<Components> = (components: Components) => Transport

/** Options of {@link lazyTransport}. */
export interface LazyTransportInit<Components> {
  /** Name of the transport in libp2p. */
  name: string
  /** All addresses on which the host will listen. */
  listen: readonly Multiaddr[]
  /** True for an address of this transport. */
  matches(address: Multiaddr): boolean
  load(): Promise<Factory<Components>>
}

/** A transport whose library is loaded at the first dial, unless the host listens on it. */
export async function lazyTransport<Components>(init: LazyTransportInit<Components>): Promise<Factory<Components>> {
  if (init.listen.some((address) => init.matches(address))) return init.load()
  return (components): Transport & Startable => {
    let loading: Promise<Transport> | undefined
    const transport = (): Promise<Transport> => (loading ??= init.load().then((create) => create(components)))
    return {
      [transportSymbol]: true,
      [Symbol.toStringTag]: init.name,
      dial: async (address, options) => (await transport()).dial(address, options),
      dialFilter: (addresses) => addresses.filter((address) => init.matches(address)),
      listenFilter: () => [],
      createListener: () => {
        throw new Error(`this host does not listen with ${init.name}`)
      },
      start: () => {},
      stop: async () => stop(await loading?.catch(() => undefined))
    }
  }
}
