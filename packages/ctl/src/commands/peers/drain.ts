import { cidToText, escapeControls } from '@ipfs-cluster/api'
import type { DrainProgressInfo, PeerId } from '@ipfs-cluster/api'
import { bool, ExitError, LiveLine } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { CtlCommand } from '../../command.ts'
import { peerArg, refuseTogether, waitFlags } from '../../arguments/flags.ts'
import { EXIT } from '../../exit-status.ts'
import { drainPrinter, drainText, nextStep } from '../../output/drain.ts'
import { resolvePeer } from '../../arguments/peer-argument.ts'
import { namesFor } from '../../peer-names.ts'
import type { NameOf } from '../../peer-names.ts'
import { poll } from '../../wait/poll.ts'

/** Milliseconds without a moved pin after which the pins that block a drain are named. */
const STALL_TIME = 10_000

export class PeersDrainCommand extends CtlCommand {
  static override summary = 'Move all pins from a peer to other peers'
  static override description = `
Reallocates the pins of a peer so that you can remove it from the cluster.
The peer keeps each replica until another peer has fetched the content. You
can also drain a peer that is permanently down.

The command starts the drain, prints its progress, and explains why any pins
cannot move. The drain continues after the command exits. If you cancel it,
pins that have already moved stay on their new peers.

When the drain is complete, stop the peer and remove it with "peers rm". With
Raft, it counts toward the quorum until you remove it.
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
      if (flags.cancel) return client.peerUncordon(peer, 'drain')
      if (!flags.status) await client.peerDrain(peer, { toMinimum: flags['to-minimum'] })
      const nameOf = await namesFor(client, output)
      const limits = { timeout: flags['wait-timeout'], isFirstRequest: flags.status }
      const waited = flags.wait ? this.#wait(client, peer, nameOf, limits) : undefined
      output.print(drainPrinter(nameOf), await (waited ?? client.peerDrainProgress(peer)))
    })
  }

  /** Waits until no pins are left on the peer, and prints each reason for a delay once. */
  async #wait(
    client: ClusterClient,
    peer: PeerId,
    nameOf: NameOf,
    limits: { timeout: number; isFirstRequest: boolean }
  ): Promise<DrainProgressInfo> {
    const line = new LiveLine(this.context.stderr)
    const reported = new Set<string>()
    const report = (reason: string, key = reason): void => {
      if (reported.has(key)) return
      line.clear()
      this.context.stderr.write(`delayed: ${escapeControls(reason)}\n`)
      reported.add(key)
    }
    let last = { left: Infinity, at: 0 }
    return poll(
      'the drain',
      { ...limits, line },
      (options) => client.peerDrainProgress(peer, options),
      (progress) => {
        if (progress.isInactive) throw new ExitError(`error : ${nextStep(progress, nameOf)}`, EXIT.refused)
        if (progress.left === 0) return undefined
        for (const reason of progress.reasons) report(reason)
        if (progress.left !== last.left) last = { left: progress.left, at: performance.now() }
        const blocking = performance.now() - last.at >= STALL_TIME ? progress.blocking : []
        for (const { cid, reason } of blocking) {
          const name = cidToText(cid)
          // A pin is named again if its cause changes, but not if only a time or a count does.
          report(`${name}: ${reason}`, `${name}: ${reason.replaceAll(/\d[\w.]*/g, '')}`)
        }
        return drainText(progress, nameOf)
      }
    )
  }
}
