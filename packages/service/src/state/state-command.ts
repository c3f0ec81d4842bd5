import type { Prompt } from '@ipfs-cluster/cli-kit'
import { consensusOf, loadPeerConfig } from '@ipfs-cluster/config'
import type { PeerConfig } from '@ipfs-cluster/config'
import type { CrdtConsensus } from '@ipfs-cluster/core/consensus/crdt'
import type { PinState } from '@ipfs-cluster/core/internal-do-not-import/state'
import { keepUnpins, RETRY_PREFIX } from '@ipfs-cluster/core/pintracker'
import { OWN_PREFIX } from '@ipfs-cluster/datastore'
import { during } from '@ipfs-cluster/daemon'
import type { ComponentLogger } from '@ipfs-cluster/runtime'
import { ServiceCommand } from '../command.ts'
import { openStoppedCrdt, openStoppedPeer } from './stopped-peer.ts'
import type { StoppedPeer, StoppedPeerOptions } from './stopped-peer.ts'

/** A command on the stored state of a peer that is not running. */
export abstract class StateCommand extends ServiceCommand {
  /** Log of the command. */
  protected readonly logger: ComponentLogger = this.openLog()

  /** Holds the lock of the directory during the work. */
  protected async whileLocked(work: () => Promise<void>): Promise<void> {
    const lock = await this.lock()
    try {
      await work()
    } finally {
      await lock.release()
    }
  }

  protected async load(): Promise<PeerConfig> {
    const loaded = await during('loading configurations', () => loadPeerConfig(this.directory, this.context.env))
    await during('creating state manager', () => consensusOf(loaded.config))
    return loaded
  }

  /** Opens the state, does the work, and closes the state. */
  protected async withState(
    step: string,
    loaded: PeerConfig,
    work: (peer: StoppedPeer) => Promise<void>,
    options?: StoppedPeerOptions
  ): Promise<void> {
    await during(step, async () => {
      await using peer = await openStoppedPeer(loaded, this.logger, options)
      await work(peer)
      await peer.confirm()
    })
  }

  /** Like {@link withState}, with the pinset ready to be read. */
  protected async withPinset(
    step: string,
    loaded: PeerConfig,
    work: (state: PinState) => Promise<void>,
    options?: StoppedPeerOptions
  ): Promise<void> {
    const read = async (peer: StoppedPeer): Promise<void> => {
      await peer.open()
      await work(peer.consensus.state)
    }
    await this.withState(step, loaded, read, options)
  }

  /** Like {@link withState}, with the started CRDT consensus. */
  protected async withCrdt(
    step: string,
    loaded: PeerConfig,
    work: (consensus: CrdtConsensus) => Promise<void>
  ): Promise<void> {
    await during(step, async () => {
      await using peer = await openStoppedCrdt(loaded, this.logger)
      await peer.consensus.start()
      await work(peer.consensus)
    })
  }

  /** Deletes the pinset and the ledgers, apart from the pending unpins. The IPFS node keeps its content. */
  protected async cleanState(loaded: PeerConfig): Promise<void> {
    const clean = async ({ consensus, datastore }: StoppedPeer): Promise<void> => {
      await keepUnpins({ peerId: loaded.identity.id, state: consensus.state, datastore })
      await consensus.clean()
      for await (const keys of datastore.keys({ prefix: `${OWN_PREFIX}/` })) {
        const others = keys.filter((key) => !key.startsWith(RETRY_PREFIX))
        await datastore.batch(others.map((key) => ({ type: 'del', key })))
      }
    }
    await this.withState('cleaning state', loaded, clean, { ignoreMissingPinset: true })
  }

  /** Asks for confirmation unless `force` is set. */
  protected async isConfirmed(question: string, force: boolean, prompt: Prompt): Promise<boolean> {
    if (force || (await prompt.confirm(question))) return true
    this.context.stderr.write('nothing was changed\n')
    return false
  }

  protected info(message: string): void {
    this.logger.forComponent('service').info(message)
  }
}
