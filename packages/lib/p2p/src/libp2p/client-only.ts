/** The methods of libp2p's registrar with which a service subscribes to the peers of a protocol. */
interface TopologyRegistrar {
  register(protocol: string, topology: never): Promise<string>
  unregister(id: string): void
}

/**
 * Creates a libp2p service that uses its protocol, but does not serve it. The server of `@libp2p/autonat` closes the
 * connection of each peer that sends it a request (docs/upstream/README.md).
 */
export function clientOnly<Components extends { registrar: TopologyRegistrar }, Service>(
  create: (components: Components) => Service
): (components: Components) => Service {
  return (components) => {
    const { registrar } = components
    const client = {
      register: registrar.register.bind(registrar),
      unregister: registrar.unregister.bind(registrar),
      handle: async () => {},
      unhandle: async () => {}
    }
    return create(Object.create(components, { registrar: { value: client } }) as Components)
  }
}
