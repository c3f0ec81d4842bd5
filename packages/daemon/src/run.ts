import { resolve } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { ClusterError } from '@ipfs-cluster/api'
import type { Multiaddr, SettingInfo } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { settingsOf } from '@ipfs-cluster/config'
import { createPeer, loadPlugins, peerInitFromConfig } from '@ipfs-cluster/core/internal-do-not-import/peer'
import type { Peer, PeerOverrides } from '@ipfs-cluster/core'
import { ipfsHttp } from '@ipfs-cluster/core/ipfs'
import { ConsoleLogins, ipfsProxy, pinsvcApi, restApi } from '@ipfs-cluster/http'
import type { HttpApi, RestApiInit } from '@ipfs-cluster/http'
import { IdleCollector, messageOf, RepeatingTask, startAll, stopAll, WorkerRegistry } from '@ipfs-cluster/runtime'
import type { Logger, Metrics, Startable } from '@ipfs-cluster/runtime'
import { logContainerApiHint } from './container-api.ts'
import type { PreparedDatastore } from './datastore/prepare.ts'
import { STAMP_INTERVAL } from './datastore/store-guard.ts'
import type { StoreGuard } from './datastore/store-guard.ts'
import { consoleDirectory } from './console-directory.ts'
import { during, failure } from './failure.ts'
import { AuditWriter } from './log/audit-writer.ts'
import { AUDIT } from './log/levels.ts'
import { loadMetrics } from './metrics.ts'
import { nodeChannel, NodeLink, registerGatewayMetrics } from './node-link.ts'
import { warnOfOpenNodeRpc } from './open-node-rpc.ts'
import type { DaemonInit, Prepared } from './prepare.ts'
import { logDisabledSafeguards } from './safeguards.ts'
import { registerWorkerMetrics, workerReader } from './workers.ts'
import { LocalSocket } from './local-socket.ts'

/** Milliseconds after which the shutdown fails. */
const STOP_TIMEOUT = 30_000

/** Runs the peer and its APIs. See `runDaemon`. */
export async function runPeer(init: DaemonInit, prepared: Prepared): Promise<number> {
  const workers = new WorkerRegistry()
  return workers.collect(() => runServices(init, prepared, workers))
}

async function runServices(init: DaemonInit, prepared: Prepared, workers: WorkerRegistry): Promise<number> {
  const log = init.logger.forComponent('service')
  const { services, removed, halted } = await createServices(init, prepared, workers)
  try {
    await startAll(services, init.stop)
  } catch (err) {
    throw startFailure(err)
  }
  logContainerApiHint(init.config, init.io.env, log)
  warnOfOpenNodeRpc(init.config, log)
  logDisabledSafeguards(init.config, log)
  const cause = await Promise.race([init.stop.received(), removed, halted])
  const status = await stopServices(services, init.io)
  if (cause instanceof ExitError) throw cause
  return status
}

interface Services {
  /** The services, in start order. */
  readonly services: readonly Startable[]
  /** Resolves when the peer was removed from its cluster. */
  readonly removed: Promise<void>
  /** Resolves when the consensus needs a restart, which a failing exit status requests from the service manager. */
  readonly halted: Promise<ExitError>
}

async function createServices(
  init: DaemonInit,
  { guard, losses, datastore, ownNode }: Prepared,
  workers: WorkerRegistry
): Promise<Services> {
  const { config, identity, directory, logger, io } = init
  const log = logger.forComponent('service')
  const tracing = await during('setting up Tracing', () => startTracing(init))
  const plugins = await during('loading plugins', () =>
    loadPlugins(config, { directory: directory.path, source: init.source })
  )
  const metrics = await loadMetrics(config.observations.metrics)
  const dropped = metrics?.registry.registerCounterGroup('ipfscluster_audit_dropped_total')
  const audit =
    config.access &&
    new AuditWriter({
      path: absolute(config.access.auditLog, directory.path),
      log: logger.forComponent(AUDIT),
      dropped
    })
  const node = init.node ?? ownNode
  const peer = await during('starting cluster', () =>
    createPeer({
      ...peerInitFromConfig(config, {
        identity,
        location: datastore.location,
        directory: directory.path,
        env: io.env,
        bootstrap: init.bootstrap ?? [],
        ipfsNetwork: node?.network,
        refusedNodes: node?.refusedNodes,
        awaitPinset: datastore.missing?.message,
        losses
      }),
      logger,
      nodeChannel: node && nodeChannel(node),
      peerLog: logger,
      workers,
      metrics: metrics?.registry,
      tracer: logger.tracer,
      audit: audit?.write,
      volunteer: init.volunteer,
      overrides: { ...plugins, ...connectorOverride(init) }
    })
  )
  const removed = new Promise<void>((resolve) => peer.cluster.events.on('removed', () => resolve()))
  const halted = new Promise<ExitError>((resolve) =>
    peer.cluster.events.on('halted', ({ reason }) => resolve(failure('running the consensus', new Error(reason))))
  )
  const services: Startable[] = [...(metrics?.services ?? []), new IdleCollector(), ...tracing]
  if (audit !== undefined) services.push(audit)
  if (ownNode !== undefined) services.push(ownNode)
  services.push(guarded(peer, guard, { log, removed, config }))
  if (node !== undefined) services.push(new NodeLink({ node, cluster: peer.cluster, log }))
  const readWorkers = workerReader(workers, node)
  if (metrics !== undefined) {
    registerGatewayMetrics(metrics.registry, node)
    registerWorkerMetrics(metrics.registry, readWorkers)
  }
  services.push(
    ...createApis(init, { peer, metrics: metrics?.registry, readWorkers }),
    readinessService(peer, datastore, init)
  )
  return { services, removed, halted }
}

function connectorOverride({ config, wrapConnector }: DaemonInit): PeerOverrides {
  if (wrapConnector === undefined) return {}
  return { ipfs: (components) => wrapConnector(ipfsHttp(config.ipfsConnector.ipfshttp)(components)) }
}

function createApis(
  init: DaemonInit,
  { peer, metrics, readWorkers }: { peer: Peer; metrics: Metrics | undefined; readWorkers: RestApiInit['workers'] }
): Startable[] {
  const { config, directory, logger } = init
  const { restapi, pinsvcapi, ipfsproxy } = config.api
  const { cluster } = peer
  const components = { cluster, logger, metrics, tracer: logger.tracer }
  const apis: Startable[] = []
  if (restapi !== undefined) {
    const logins = new ConsoleLogins()
    const shared = { logins, oidc: config.access?.oidc, workers: readWorkers, settings: () => publicSettings(init) }
    const createApi = (address: Multiaddr): HttpApi =>
      restApi({ ...shared, httpListenMultiaddress: [address], isLocalSocket: true })({ ...components, log: logger })
    const settings = { ...withAbsolutePaths(restapi, directory.path), ...shared, consoleDirectory: consoleDirectory() }
    const api = restApi(settings)({ ...components, log: logger, ...(peer.apiHost && { libp2p: peer.apiHost }) })
    const log = logger.forComponent('service')
    apis.push(new LocalSocket({ directory, facts: cluster.facts, createApi, log }), apiService('REST API', api))
  }
  if (pinsvcapi !== undefined)
    apis.push(apiService('Pinning Service API', pinsvcApi(withAbsolutePaths(pinsvcapi, directory.path))(components)))
  if (ipfsproxy !== undefined) {
    const logFile = absolute(ipfsproxy.logFile, directory.path)
    const nodeAuthSecret = config.ipfsConnector.ipfshttp.authSecret
    apis.push(apiService('IPFS Proxy', ipfsProxy({ ...ipfsproxy, logFile, nodeAuthSecret })(components)))
  }
  return apis
}

/** Settings of the peer without the values of secrets. */
function publicSettings({ config, document, io: { env } }: DaemonInit): SettingInfo[] {
  if (document === undefined) return []
  return [...settingsOf(config, { document, env })].map(({ isSecret, value, ...setting }) => {
    return { ...setting, value: isSecret ? '' : value }
  })
}

/** Loads the tracer, which takes a while and some memory, only if it is needed. */
async function startTracing({ config, identity, logger, io }: DaemonInit): Promise<Startable[]> {
  const { tracing } = config.observations
  if (!tracing.enableTracing) return []
  const { openTracer } = await import('./tracing/open.ts')
  const { tracer, service } = openTracer({
    ...tracing,
    peerId: identity.id,
    peername: config.cluster.peername,
    env: io.env,
    log: logger.forComponent('tracing')
  })
  logger.tracer = tracer
  return [service]
}

/** Reports readiness once the APIs listen too, because the service manager then starts their clients. */
function readinessService({ cluster }: Peer, datastore: PreparedDatastore, init: DaemonInit): Startable {
  const log = init.logger.forComponent('service')
  const onReady = (): void => {
    init.onReady?.()
    datastore
      .confirm()
      .catch((err: unknown) => log.warn(`could not record that the new datastore is complete: ${messageOf(err)}`))
  }
  // `ready` rejects if the peer is stopped before it is ready.
  return { start: () => void cluster.ready(init.stop).then(onReady, () => {}) }
}

/**
 * Wraps the peer to renew the stamps of its stores while it runs. Renewing is safe after the start, because the peer
 * has recorded any loss by then.
 */
function guarded(
  peer: Startable,
  guard: StoreGuard,
  { log, removed, config }: Pick<DaemonInit, 'config'> & { log: Logger; removed: Promise<void> }
): Startable {
  const onError = (err: unknown): void => log.warn(`could not stamp the data directories: ${messageOf(err)}`)
  const interval = STAMP_INTERVAL
  const task = new RepeatingTask({ name: 'store-stamps', interval, delay: interval, run: () => guard.renew(), onError })
  let isStarted = false
  let hasLeft = config.cluster.leaveOnShutdown
  void removed.then(() => (hasLeft = true))
  return {
    start: (options) => peer.start?.(options),
    // Scripts expect the APIs to listen once the peer has logged READY, so nothing may delay their start.
    async afterStart() {
      isStarted = true
      await guard.renew().catch(onError)
      task.start()
    },
    async stop() {
      await task.stop()
      await peer.stop?.()
      if (isStarted) await (hasLeft ? guard.forgetPinset() : guard.renew()).catch(onError)
    }
  }
}

/** Wraps an HTTP API, so that its startup errors use the messages that scripts match. */
function apiService(name: string, api: HttpApi): Startable {
  const start = async (): Promise<void> => {
    try {
      await api.start()
    } catch (err) {
      const isFiles = err instanceof ClusterError && err.code === 'ERR_TLS_FILES'
      throw failure(isFiles ? 'loading configurations' : `creating ${name} component`, err)
    }
  }
  return { start, stop: () => api.stop() }
}

type PathSettings = Record<'sslCertFile' | 'sslKeyFile' | 'httpLogFile', string>

function withAbsolutePaths<C extends PathSettings>(section: C, base: string): C {
  return {
    ...section,
    sslCertFile: absolute(section.sslCertFile, base),
    sslKeyFile: absolute(section.sslKeyFile, base),
    httpLogFile: absolute(section.httpLogFile, base)
  }
}

/** Resolves a path of the configuration, which is relative to the directory of the peer. Empty means none. */
function absolute(path: string, base: string): string {
  return path === '' ? '' : resolve(base, path)
}

function startFailure(err: unknown): ExitError {
  if (err instanceof ExitError) return err
  if (err instanceof ClusterError && err.code === 'ERR_IPFS_NODE_START') {
    return failure('starting the embedded IPFS node', err)
  }
  return failure('starting cluster', err)
}

async function stopServices(services: readonly Startable[], { stderr }: Io): Promise<number> {
  const timeout = delay(STOP_TIMEOUT, undefined, { ref: false }).then(() => {
    throw new Error(`graceful shutdown timed out after ${STOP_TIMEOUT / 1000} seconds`)
  })
  try {
    await Promise.race([stopAll(services), timeout])
    return 0
  } catch (err) {
    const reasons = err instanceof AggregateError ? err.errors : [err]
    stderr.write(`error shutting down cluster: ${reasons.map(messageOf).join('; ')}\n`)
    return 1
  }
}
