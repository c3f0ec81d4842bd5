import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { cidToText } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { bool, ExitError, shellWord } from '@ipfs-cluster/cli-kit'
import { loadIdentity, lockDirectory, overrideIdentity } from '@ipfs-cluster/config'
import type { IpfsNodeConfig } from '@ipfs-cluster/config'
import { pinNameOf } from '@ipfs-cluster/core/internal-do-not-import/tracker/volunteer'
import { ipfsHttp } from '@ipfs-cluster/core/ipfs'
import type { IpfsConnector } from '@ipfs-cluster/core/ipfs'
import { isRemotePin } from '@ipfs-cluster/core/pintracker'
import { during, StopSignals } from '@ipfs-cluster/daemon'
import { nullLogger, withTimeout } from '@ipfs-cluster/runtime'
import { API_TIMEOUT, followerClient } from '../api.ts'
import { FollowCommand } from '../command.ts'
import { cleanUp } from '../former/cleanup.ts'
import { readFormerPins, removeFormerPins, removeIfOwn } from '../former/pins.ts'
import { readReplacement } from '../former/replacement.ts'
import { PROGRAM } from '../globals.ts'
import { connectorInitOf, embeddedNodeOf } from '../ipfs/connector.ts'
import { EmbeddedNode } from '../ipfs/embedded-node.ts'
import { withOwnPins } from '../ipfs/own-pins.ts'
import { PinOrigins } from '../ipfs/pin-origins.ts'
import { liveStatus, savedStatus } from '../pinset/status.ts'
import { findStore, hasStore, storedPinset } from '../pinset/stored.ts'
import { unpinAll, unpinShare } from '../pinset/unpin.ts'
import { baseConfig, readSettings } from '../settings.ts'
import { readCopy } from '../template/load.ts'

export class Leave extends FollowCommand {
  static override summary = 'stops following the cluster'
  static override usage = ''
  static override flags = {
    unpin: bool({ summary: "also unpin the cluster's content from the IPFS node" }),
    former: bool({ summary: 'keep following, and only remove the content of a cluster that was replaced' }),
    force: bool({ summary: 'confirm the deletion' })
  }
  static override description = `
Deletes the follower's directory, including its identity, its copy of the
pinset, and any content in its embedded IPFS node. Stop the peer before you
run this command.

If the follower uses Kubo, the cluster's content stays pinned in Kubo unless
you pass --unpin.

The --unpin flag removes the pins that this follower has created. It keeps your
own pins and those of a follower of the Go release, and prints how to remove
them. If you follow a second cluster that needs some of the removed CIDs, the
follower for that cluster pins them again automatically.

If the operators have replaced their cluster, --former unpins the content of
the former one. It keeps the CIDs of the new cluster and your own pins, and
refuses until the new pinset is synced. The peer can keep running.
`

  async run(): Promise<number> {
    const { flags } = this.input(Leave)
    await this.requireInitialized()
    if (!flags.force) {
      const subject = flags.former ? 'the content of the former cluster' : this.directory.path
      const words = ['leave', flags.former && '--former', flags.unpin && '--unpin', '--force'].filter(Boolean)
      throw new ExitError(
        `error : this command deletes ${subject}. To confirm, run "${this.commandLine} ${words.join(' ')}"`
      )
    }
    using stop = new StopSignals(this.context.stderr)
    await (flags.former ? this.#leaveFormer(stop.signal) : this.#leave(flags.unpin, stop.signal))
    return 0
  }

  async #leave(unpins: boolean, signal: AbortSignal): Promise<void> {
    const { path } = this.directory
    await using _lock = await during(`the peer must be stopped before it can leave "${this.cluster}"`, () =>
      lockDirectory(this.directory, PROGRAM)
    )
    if (unpins) await this.#unpin(signal)
    const notice = unpins ? undefined : await this.#remainingPinsNotice()
    await during(`deleting ${path}`, () => rm(path, { recursive: true, maxRetries: 3 }))
    this.print(`Stopped following cluster "${this.cluster}" and deleted ${path}.`)
    if (notice !== undefined) this.print(notice)
  }

  /**
   * Returns a notice on how to remove this follower's pins from Kubo. After the deletion, only their name identifies
   * them.
   */
  async #remainingPinsNotice(): Promise<string | undefined> {
    try {
      if (embeddedNodeOf(await readSettings(this.directory), this.context.env) !== undefined) return undefined
      if (!(await hasStore(this.directory))) return undefined
      const name = shellWord(pinNameOf(await this.#peerId()))
      return (
        "The cluster's content stays pinned in Kubo. To remove the pins that this follower has created, run:\n" +
        `  ipfs pin ls --quiet --name=${name} | xargs -r ipfs pin rm`
      )
    } catch {
      // A follower with damaged files must be able to leave too, so only the notice is omitted.
      return undefined
    }
  }

  async #unpin(signal: AbortSignal): Promise<void> {
    const { directory } = this
    const settings = await this.reading(() => readSettings(directory))
    // The embedded node is deleted with the directory, so its pins need no removal.
    if (embeddedNodeOf(settings, this.context.env) !== undefined) return
    const { location, goDatastore, reopened } = await findStore(directory)
    if (location === undefined && goDatastore !== undefined) throw notCopied(goDatastore)
    if (reopened !== undefined) throw outdated(reopened, this.commandLine)
    const peerId = await this.#peerId()
    await using stack = new AsyncDisposableStack()
    const ipfs = await this.#connect(stack)
    const origins = stack.use(new PinOrigins(directory))
    const ownPins = { name: pinNameOf(peerId), origins, hasBudget: true, log: nullLogger.forComponent('cluster') }
    const removeAll = async (): Promise<{ count: number; kept: string[] }> => {
      const removal = await removeFormerPins((await readFormerPins(directory)).values(), ipfs, { peerId, signal })
      const unpin = async (cid: Pin['cid']): Promise<void> => {
        const outcome = await removeIfOwn({ cid: cidToText(cid) }, ipfs, { peerId, signal })
        if (outcome !== undefined) removal[outcome].push(cidToText(cid))
      }
      let shared = 0
      if (location !== undefined && settings.budget !== undefined)
        shared = await unpinShare(location, peerId, withOwnPins(ipfs, ownPins), { signal })
      else if (location !== undefined)
        await unpinAll(pinsOf(peerId, storedPinset(location, peerId)), { unpin }, { signal })
      return { count: removal.removed.length + shared, kept: [...new Set(removal.foreign)] }
    }
    const { count, kept } = await during('unpinning failed, so nothing was deleted', removeAll)
    if (location !== undefined) this.print(`Removed ${count} pins from the IPFS node.`)
    await this.#reportKept(kept, `${directory.path}-kept-pins.txt`)
  }

  async #reportKept(cids: readonly string[], list: string): Promise<void> {
    if (cids.length === 0) return
    await during(`writing ${list}`, () => writeFile(list, `${cids.join('\n')}\n`))
    this.print(
      `Kept ${cids.length} pins that you or a follower of the Go release have created. They are listed in ${list}.\n` +
        `To remove them too, delete the lines of your own pins, and run:\n  xargs -r ipfs pin rm < ${shellWord(list)}`
    )
  }

  async #leaveFormer(signal: AbortSignal): Promise<void> {
    const { directory } = this
    const { env } = this.context
    if ((await readReplacement(directory)) === undefined) return this.print('This follower has no former cluster.')
    const peerId = await this.#peerId()
    const client = followerClient(directory, env)
    const live = await liveStatus({ directory, client, peerId }, { signal: withTimeout(API_TIMEOUT, signal) }).catch(
      () => undefined
    )
    await using stack = new AsyncDisposableStack()
    if (live === undefined)
      stack.use(await during('the peer is running, but does not respond', () => lockDirectory(directory, PROGRAM)))
    const status = live ?? (await savedStatus(directory))
    if (!status.isSynced) throw notSynced(this.commandLine)
    const node = embeddedNodeOf(await this.reading(() => readSettings(directory)), env)
    if (live === undefined && node !== undefined) {
      const offlineNode = stack.use(this.#offlineNode(node, peerId, signal))
      await offlineNode.start(undefined)
    }
    const ipfs = await this.#connect(stack)
    const cleanup = { directory, peerId, ipfs, signal, isEmbedded: node !== undefined, client: live && client }
    const { removed, foreign } = await during('removing the former content', () => cleanUp(cleanup))
    this.print(`Removed ${removed.length} pins of the former cluster from the IPFS node.`)
    await this.#reportKept(foreign, join(directory.path, 'kept-pins.txt'))
  }

  #offlineNode(node: IpfsNodeConfig, owner: PeerId, signal: AbortSignal): EmbeddedNode {
    const components = { directory: this.directory, owner, env: this.context.env, logger: nullLogger, signal }
    return new EmbeddedNode(components, { kind: 'embedded', node: { ...node, profile: 'offline' }, isNew: false })
  }

  async #connect(stack: AsyncDisposableStack): Promise<IpfsConnector> {
    const { directory } = this
    const template = (await readCopy(directory, undefined))?.config ?? baseConfig()
    const init = await this.reading(async () =>
      connectorInitOf(template, await readSettings(directory), { directory, env: this.context.env })
    )
    return stack.adopt(ipfsHttp(init)({}), async (ipfs) => ipfs.stop?.())
  }

  async #peerId(): Promise<PeerId> {
    const identity = await this.reading(() => loadIdentity(this.directory.identity))
    return identity === undefined ? '' : overrideIdentity(identity, this.context.env).id
  }
}

/** Yields the pins that are allocated to a peer. */
async function* pinsOf(peerId: string, pins: AsyncIterable<Pin>): AsyncGenerator<Pin, void, undefined> {
  for await (const pin of pins) if (!isRemotePin(pin, peerId)) yield pin
}

function notSynced(command: string): ExitError {
  return new ExitError(
    'error : nothing was removed, because the follower has not synced the pinset of the new cluster, which may need the ' +
      `same content. Keep the follower running, and try again when "${command} info" reports that the pinset is synced`
  )
}

function notCopied(location: string): ExitError {
  return new ExitError(
    `error : ${location} is the datastore of a Go peer and has not been migrated yet. Start the follower once with ` +
      '"run" to migrate it, or omit --unpin. Nothing was deleted'
  )
}

function outdated(location: string, command: string): ExitError {
  return new ExitError(
    `error : the pinset is outdated, because the Go release has used ${location} since the last run. Run ` +
      `"${command} run" until it has synced the pinset, or omit --unpin. Nothing was deleted`
  )
}
