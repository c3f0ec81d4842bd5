import { arg, ExitError, string } from '@ipfs-cluster/cli-kit'
import { findInvitation } from '@ipfs-cluster/daemon'
import { FollowCommand } from '../command.ts'
import { initialize, nextStep } from '../initialize.ts'
import { isKuboExpected } from '../ipfs/node.ts'
import { DEFAULT_GATEWAY } from '../template/source.ts'

/** The flag that selects the gateway for configurations on IPFS. */
export const gateway = string({
  default: DEFAULT_GATEWAY,
  env: 'IPFS_GATEWAY',
  summary: 'IPFS gateway from which to download the configuration',
  hidden: true
})

export class Init extends FollowCommand {
  static override summary = 'initializes the follower peer'
  static override usage = '<template_URL>'
  static override args = {
    source: arg({ description: "an invitation, or the URL or IPFS path of the cluster's published configuration" })
  }
  static override flags = {
    gateway,
    peers: string({ form: 'list', summary: 'further multiaddresses of the inviting peer, separated by commas' })
  }
  static override description = `
Creates a follower peer. The command generates an identity and saves the
location of the cluster's published configuration. The peer downloads that
configuration each time it starts.

The location of the configuration can be a URL, a CID, /ipfs/CID, /ipns/NAME,
or a domain with a DNSLink record. If the configuration is stored on IPFS, the
peer downloads it through the local IPFS gateway. To use a different gateway,
set IPFS_GATEWAY.

Instead of a location, you can pass an invitation from "ipfs-cluster-ctl peers
invite --follower": the token, a file with it, or - for standard input.

The command fails if the follower's directory already exists. To start over,
delete the directory first.
`

  async run(): Promise<void> {
    const { flags, args } = this.input(Init)
    if (args.source === undefined) throw new ExitError('configuration URL not provided')
    const { cluster, directory } = this
    const invitation = await findInvitation(args.source, this.context)
    if (invitation === undefined && flags.peers !== '') throw new ExitError('error : --peers requires an invitation')
    await initialize({ ...flags, cluster, directory, source: args.source, invitation, io: this.context })
    this.print(nextStep(cluster, invitation === undefined && (await isKuboExpected(this.context.env))))
  }
}
