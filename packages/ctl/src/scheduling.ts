import type { PeerId } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { EXIT } from './exit-status.ts'

type StateCommand = 'maintenance' | 'cordon' | 'drain'

const STATES: Readonly<Record<string, { text: string; command: StateCommand }>> = {
  maintenance: { text: 'under maintenance', command: 'maintenance' },
  cordon: { text: 'cordoned', command: 'cordon' },
  drain: { text: 'draining or drained', command: 'drain' },
  // No command starts this state. As in a drain, the pins leave the peer.
  lost: { text: 'lost', command: 'drain' }
}

/**
 * Ends the state that a command starts. Succeeds if the peer is in no state.
 *
 * @param name - the peer as the user named it
 * @throws ExitError if the peer is in the state of another command
 */
export async function cancelState(
  client: ClusterClient,
  command: StateCommand,
  peer: PeerId,
  name: string = peer
): Promise<void> {
  const current = (await client.schedulingStates()).find((each) => each.peer === peer)
  const state = current && STATES[current.kind]
  if (state !== undefined && state.command !== command) {
    throw new ExitError(
      `error : ${name} is ${state.text}, which "peers ${command} --cancel" does not end`,
      EXIT.refused,
      {
        hints: [`To return it to service, run "ipfs-cluster-ctl peers ${state.command} --cancel ${name}".`]
      }
    )
  }
  // Also without a state: one that was just set on another peer may not have arrived yet.
  await client.peerUncordon(peer)
}
