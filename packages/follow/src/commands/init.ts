import { arg, ExitError, string } from '@ipfs-cluster/cli-kit'
import { FollowCommand } from '../command.ts'
import { initialize, nextStep } from '../initialize.ts'
import { DEFAULT_GATEWAY } from '../template/source.ts'

/** Gateway for configurations on IPFS. */
export const gateway = string({
  default: DEFAULT_GATEWAY,
  env: 'IPFS_GATEWAY',
  summary: 'gateway for configurations on IPFS',
  hidden: true
})

export class Init extends FollowCommand {
  static override summary = 'initializes the follower peer'
  static override usage = '<template_URL>'
  static override args = { source: arg({ description: 'where the configuration of the cluster is published' }) }
  static override flags = { gateway }
  static override description = `
Creates a peer that follows a cluster: a new identity, and a reference to the
published configuration of the cluster, which is fetched when the peer runs.

The configuration may be at a URL, or on IPFS: /ipfs/CID, a bare CID, /ipns/NAME,
or a domain with a DNSLink. Content on IPFS is read through the gateway of the
local IPFS node, or the one in IPFS_GATEWAY.

An existing directory is not changed. To start over, delete it first.
`

  async run(): Promise<void> {
    const { flags, args } = this.input(Init)
    if (args.source === undefined) throw new ExitError('configuration URL not provided')
    const { cluster, directory } = this
    await initialize({ cluster, directory, source: args.source, gateway: flags.gateway, io: this.context })
    this.print(nextStep(cluster))
  }
}
