import type { Multiaddr } from '@ipfs-cluster/api'
import { bool, string } from '@ipfs-cluster/cli-kit'
import type { FlagValues } from '@ipfs-cluster/cli-kit'
import { loadPeerConfig } from '@ipfs-cluster/config'
import type { PeerConfig } from '@ipfs-cluster/config'
import { checkSandbox, during, failure, runDaemon, StopSignals, warnIfReplaced } from '@ipfs-cluster/daemon'
import type { ComponentLogger, Logger } from '@ipfs-cluster/runtime'
import { ServiceCommand } from '../command.ts'
import { notifySystemd } from '../daemon/systemd.ts'
import { peersOf, readPeerAddress } from '../peer-address.ts'
import type { PeerAddress } from '../peer-address.ts'

export class Daemon extends ServiceCommand {
  static override summary = 'Runs the IPFS Cluster peer (default)'
  static override flags = {
    upgrade: bool({ char: 'u', summary: 'ignored (accepted for compatibility with the Go release)' }),
    bootstrap: string({
      char: 'j',
      summary: 'join a cluster providing a comma-separated list of existing peers multiaddress(es)'
    }),
    leave: bool({
      char: 'x',
      hidden: true,
      summary: 'leave the cluster on shutdown (overrides leave_on_shutdown in service.json)'
    }),
    stats: bool({ summary: 'enable stats collection' }),
    tracing: bool({ summary: 'enable tracing collection' }),
    'no-trust': bool({ summary: 'do not trust bootstrap peers (only for "crdt" consensus)' }),
    'stop-with-stdin': bool({
      hidden: true,
      summary: 'shut down when standard input closes, so that the peer exits with its parent process'
    })
  }

  async run(): Promise<number> {
    const { flags } = this.input(Daemon)
    using stop = new StopSignals(this.context.stderr)
    if (flags['stop-with-stdin']) stop.stopAtEndOf(this.context.stdin)
    const logger = this.openLog()
    const log = logger.forComponent('service')
    log.info('Initializing. For verbose output run with "-l debug". Please wait...')
    checkSandbox(this.context.env, log)
    const bootstraps = readBootstraps(flags.bootstrap)
    const lock = await this.lock()
    try {
      const loaded = await during('loading configurations', () =>
        loadPeerConfig(this.directory, this.context.env, stop)
      )
      this.#logNotices(loaded, logger)
      if (loaded.source !== undefined) await warnIfReplaced(loaded, log)
      applyFlags(loaded, flags, bootstraps)
      const bootstrap = await withoutOwnAddress(bootstraps, loaded, log)
      const onReady = (): void => void notifySystemd(this.context.env, log)
      return await runDaemon({ ...loaded, logger, stop, io: this.context, bootstrap, onReady })
    } catch (err) {
      if (stop.signal.aborted) return 0
      throw err
    } finally {
      await lock.release()
    }
  }

  #logNotices({ notices, source }: PeerConfig, logger: ComponentLogger): void {
    if (source !== undefined) logger.forComponent('config').info(`loading configuration from ${source}`)
    for (const notice of notices) logger.forComponent('cluster').warn(notice)
  }
}

function readBootstraps(list: string): PeerAddress[] {
  if (list === '') return []
  return list.split(',').map((item) => {
    try {
      return readPeerAddress(item.trim())
    } catch (err) {
      throw failure(`parsing bootstrap multiaddress (${item})`, err)
    }
  })
}

/** Drops the peer's own address, so that all peers of a new cluster can be started with the same command. */
async function withoutOwnAddress(
  bootstraps: readonly PeerAddress[],
  { config, identity }: PeerConfig,
  log: Logger
): Promise<Multiaddr[]> {
  if (bootstraps.length === 0) return []
  const { isOwnAddress } = await import('../own-address.ts')
  const others: Multiaddr[] = []
  for (const { address, peer } of bootstraps) {
    // Compare IDs if possible: another peer may be behind a published port of this machine.
    const isOwn = peer === undefined ? isOwnAddress(address, config.cluster.listenMultiaddress) : peer === identity.id
    if (await isOwn) {
      log.info(`ignoring --bootstrap ${address}: the address belongs to this peer`)
    } else others.push(address)
  }
  return others
}

function applyFlags(
  { config }: PeerConfig,
  flags: FlagValues<typeof Daemon.flags>,
  bootstraps: readonly PeerAddress[]
): void {
  const { cluster, observations, consensus } = config
  cluster.leaveOnShutdown ||= flags.leave
  observations.metrics.enableStats ||= flags.stats
  observations.tracing.enableTracing ||= flags.tracing
  const trusted = consensus.crdt?.trustedPeers
  if (trusted !== undefined && trusted !== '*' && !flags['no-trust']) trusted.push(...peersOf(bootstraps))
}
