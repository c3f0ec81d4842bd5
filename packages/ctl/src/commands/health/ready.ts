import { hasCode } from '@ipfs-cluster/client'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'

export class HealthReadyCommand extends CtlCommand {
  static override summary = 'Check whether a peer is ready'
  static override description = `
A peer is ready when its IPFS node is up and its pinset has caught up with
the cluster. If the peer is not ready, the command prints the reason and
exits with status 2. To wait for a peer to start:

  until ipfs-cluster-ctl health ready; do sleep 1; done
`

  async run(): Promise<number> {
    return this.ask(async (client, output) => {
      try {
        await client.healthReady()
      } catch (err) {
        // The version comes second, because it requires credentials and the probe does not.
        if (hasCode(err, 'ERR_NO_ROUTE')) await requireExtended(client, 'report whether it is ready')
        throw err
      }
      output.raw('ready\n')
    })
  }
}
