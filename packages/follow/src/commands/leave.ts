import { rm } from 'node:fs/promises'
import type { Pin } from '@ipfs-cluster/api'
import { bool, ExitError } from '@ipfs-cluster/cli-kit'
import { loadIdentity, lockDirectory } from '@ipfs-cluster/config'
import { ipfsHttp } from '@ipfs-cluster/core/ipfs'
import { isRemotePin } from '@ipfs-cluster/core/pintracker'
import { during, StopSignals } from '@ipfs-cluster/daemon'
import { FollowCommand } from '../command.ts'
import { PROGRAM } from '../globals.ts'
import { findStore, storedPinset } from '../pinset/stored.ts'
import { baseConfig, readSettings } from '../settings.ts'
import { followerConfig } from '../template/follower-config.ts'
import { readCopy } from '../template/load.ts'
import { unpinAll, unpinShare } from '../pinset/unpin.ts'

export class Leave extends FollowCommand {
  static override summary = 'stops following the cluster'
  static override usage = ''
  static override flags = {
    unpin: bool({ summary: "also unpin the cluster's content from the IPFS node" }),
    force: bool({ summary: 'confirm the deletion' })
  }
  static override description = `
Deletes the follower's directory, including its identity, its copy of the
pinset, and any content in its embedded IPFS node. Stop the peer before you
run this command.

If the follower uses Kubo, the cluster's content stays pinned in Kubo unless
you pass --unpin.

The --unpin flag unpins all of the cluster's CIDs, including any that you also
pinned yourself. If you follow a second cluster that needs some of these CIDs,
the follower for that cluster pins them again automatically. A follower with a
storage budget removes only the pins that it has created under that budget.
`

  async run(): Promise<number> {
    const { flags } = this.input(Leave)
    await this.requireInitialized()
    const { path } = this.directory
    if (!flags.force) {
      throw new ExitError(
        `error : this command deletes ${path}. To confirm, run "${PROGRAM} ${this.cluster} ` + 'leave --force"'
      )
    }
    using stop = new StopSignals(this.context.stderr)
    const lock = await during(`the peer must be stopped before it can leave "${this.cluster}"`, () =>
      lockDirectory(this.directory, PROGRAM)
    )
    try {
      if (flags.unpin) await this.#unpin(stop.signal)
      await during(`deleting ${path}`, () => rm(path, { recursive: true, maxRetries: 3 }))
      this.print(`Stopped following cluster "${this.cluster}" and deleted ${path}.`)
      return 0
    } finally {
      await lock.release()
    }
  }

  async #unpin(signal: AbortSignal): Promise<void> {
    const { directory } = this
    const { env } = this.context
    const { ipfsNode, budget } = await this.reading(() => readSettings(directory))
    // The embedded node is deleted with the directory.
    if (ipfsNode?.enabled === true) return
    const { location, goDatastore } = await findStore(directory)
    if (location === undefined) {
      if (goDatastore !== undefined) throw notCopied(goDatastore)
      return
    }
    const template = (await readCopy(directory, undefined))?.config ?? baseConfig()
    const { ipfshttp } = (await this.reading(() => followerConfig(template, { directory, env }))).ipfsConnector
    const peerId = (await this.reading(() => loadIdentity(directory.identity)))?.id ?? ''
    const ipfs = ipfsHttp(ipfshttp)({})
    try {
      const unpinned = await during('unpinning failed, so nothing was deleted', () =>
        budget === undefined
          ? unpinAll(pinsOf(peerId, storedPinset(location, peerId)), ipfs, { signal })
          : unpinShare(location, peerId, ipfs, { signal })
      )
      this.print(`Removed ${unpinned} pins from the IPFS node.`)
    } finally {
      await ipfs.stop?.()
    }
  }
}

/** Pins that are allocated to a peer. */
async function* pinsOf(peerId: string, pins: AsyncIterable<Pin>): AsyncGenerator<Pin, void, undefined> {
  for await (const pin of pins) if (!isRemotePin(pin, peerId)) yield pin
}

function notCopied(location: string): ExitError {
  return new ExitError(
    `error : ${location} is the datastore of a Go peer and has not been migrated yet. Start the follower once with ` +
      '"run" to migrate it, or omit --unpin. Nothing was deleted'
  )
}
