import type { DrainProgressInfo } from '@ipfs-cluster/api'
import { bool, ExitError, LiveLine } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { peerArg } from '../../arguments/flags.ts'
import { drainPrinter, drainText } from '../../output/drain.ts'
import { oneLine } from '../../output/text/sanitize.ts'
import { resolvePeer } from '../../arguments/peer-argument.ts'
import { namesFor } from '../../peer-names.ts'
import { waitForDrain } from '../../wait.ts'

export class PeersDrainCommand extends CtlCommand {
  static override summary = 'Move the pins of a peer to other peers'
  static override description = `
Allocates all pins of the peer to others. It keeps a pin until another peer has the content;
pins whose content it never had move at once. When no pins are left, stop its daemon: the other
peers forget it an hour later. Also works for a machine that is lost. Content that the peer still
retains for others counts as left.

Prints the progress, and the pins that block it with the reasons. --status does so for a drain
that was started before, --wait waits until no pins are left, and --stop ends the drain; pins
that were moved stay where they are.
`
  static override usage = '<peer>'
  static override flags = {
    'to-minimum': bool({ summary: 'let pins go down to their minimum of replicas if there are too few peers' }),
    status: bool({ summary: 'only show the progress' }),
    stop: bool({ summary: 'end the drain' }),
    wait: bool({ char: 'w', summary: 'wait until no pins are left' })
  }
  static override args = { peer: peerArg }

  async run(): Promise<number> {
    const { args, flags } = this.exactInput(PeersDrainCommand)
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
        onDelay: (reason: string) => void this.context.stderr.write(`delayed: ${oneLine(reason)}\n`)
      }
      const progress = flags.wait ? await waitForDrain(client, peer, watch) : await client.peerDrainProgress(peer)
      output.print(drainPrinter(nameOf), progress)
    })
  }
}
