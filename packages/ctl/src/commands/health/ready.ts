import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'

export class HealthReadyCommand extends CtlCommand {
  static override summary = 'Check that the peer is ready'
  static override description = `
A peer is ready when its IPFS node is up and it has all changes that others made while it was
down. Otherwise the exit status is 2, and the message has the reason. To wait for a peer that
is starting:

  until ipfs-cluster-ctl health ready; do sleep 1; done
`

  async run(): Promise<number> {
    return this.ask(async (client, output) => {
      await requireExtended(client, 'report whether it is ready')
      await client.healthReady()
      output.raw('ready\n')
    })
  }
}
