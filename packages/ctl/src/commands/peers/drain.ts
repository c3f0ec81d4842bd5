import { escapeControls } from '@ipfs-cluster/api'
import type { DrainProgressInfo } from '@ipfs-cluster/api'
import { bool, LiveLine } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { peerArg, refuseTogether, waitFlags } from '../../arguments/flags.ts'
import { drainPrinter, drainText } from '../../output/drain.ts'
import { resolvePeer } from '../../arguments/peer-argument.ts'
import { namesFor } from '../../peer-names.ts'
import { cancelState } from '../../scheduling.ts'
import { waitForDrain } from '../../wait.ts'

export class PeersDrainCommand extends CtlCommand {
  static override summary = 'Move all pins from a peer to other peers'
  static override description = `
Reallocates the pins of a peer so that you can remove it from the cluster.
The peer keeps each replica until another peer has fetched the content. You
can also drain a peer that is permanently down.

The command starts the drain, prints its progress, and explains why any pins
cannot move. The drain continues after the command exits. If you cancel it,
pins that have already moved stay on their new peers.

When the drain is complete, stop the peer. It disappears from the peer list
an hour later.
`
  static override usage = '<peer>'
  static override flags = {
    'to-minimum': bool({ summary: 'allow pins to drop to their minimum number of replicas if too few peers remain' }),
    status: bool({ summary: 'show the progress without starting a drain' }),
    cancel: bool({ summary: 'cancel the drain, or return a drained peer to service' }),
    ...waitFlags('the drain is complete')
  }
  static override args = { peer: peerArg }

  async run(): Promise<number> {
    const { args, flags, given } = this.input(PeersDrainCommand)
    refuseTogether(given, 'cancel', ['status', 'wait', 'to-minimum'])
    refuseTogether(given, 'status', ['to-minimum'])
    return this.ask(async (client, output) => {
      const peer = await resolvePeer(client, args.peer)
      if (flags.cancel) return cancelState(client, 'drain', peer, args.peer)
      if (!flags.status) await client.peerDrain(peer, { toMinimum: flags['to-minimum'] })
      const nameOf = await namesFor(client, output)
      const watch = {
        timeout: flags['wait-timeout'],
        line: new LiveLine(this.context.stderr),
        text: (each: DrainProgressInfo) => drainText(each, nameOf),
        onDelay: (reason: string) => void this.context.stderr.write(`delayed: ${escapeControls(reason)}\n`)
      }
      const progress = flags.wait ? await waitForDrain(client, peer, watch) : await client.peerDrainProgress(peer)
      output.print(drainPrinter(nameOf), progress)
    })
  }
}
