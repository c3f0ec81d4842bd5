import { escapeControls } from '@ipfs-cluster/api'
import type { DrainProgressInfo } from '@ipfs-cluster/api'
import { bool, ExitError, LiveLine } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { peerArg } from '../../arguments/flags.ts'
import { drainPrinter, drainText } from '../../output/drain.ts'
import { resolvePeer } from '../../arguments/peer-argument.ts'
import { namesFor } from '../../peer-names.ts'
import { waitForDrain } from '../../wait.ts'

export class PeersDrainCommand extends CtlCommand {
  static override summary = 'Move all pins from a peer to other peers'
  static override description = `
Reallocates the pins of a peer so that you can remove it from the cluster.
The peer keeps each replica until another peer has fetched the content. You
can also drain a peer that is permanently down.

The command starts the drain, prints its progress, and explains why any pins
cannot move. The drain continues after the command exits. If you cancel it
with --stop, pins that have already moved stay on their new peers.

When the drain is complete, stop the peer. It disappears from the peer list
an hour later.
`
  static override usage = '<peer>'
  static override flags = {
    'to-minimum': bool({ summary: 'allow pins to drop to their minimum number of replicas if too few peers remain' }),
    status: bool({ summary: 'show the progress without starting a drain' }),
    stop: bool({ summary: 'cancel the drain' }),
    wait: bool({ char: 'w', summary: 'wait until the drain is complete' })
  }
  static override args = { peer: peerArg }

  async run(): Promise<number> {
    const { args, flags } = this.input(PeersDrainCommand)
    return this.ask(async (client, output) => {
      if (flags.stop && (flags.status || flags.wait))
        throw new ExitError('error : --stop cannot be combined with other options')
      const peer = await resolvePeer(client, args.peer)
      if (flags.stop) return client.peerUncordon(peer)
      if (!flags.status) await client.peerDrain(peer, { toMinimum: flags['to-minimum'] })
      const nameOf = await namesFor(client, output)
      const watch = {
        line: new LiveLine(this.context.stderr),
        text: (each: DrainProgressInfo) => drainText(each, nameOf),
        onDelay: (reason: string) => void this.context.stderr.write(`delayed: ${escapeControls(reason)}\n`)
      }
      const progress = flags.wait ? await waitForDrain(client, peer, watch) : await client.peerDrainProgress(peer)
      output.print(drainPrinter(nameOf), progress)
    })
  }
}
