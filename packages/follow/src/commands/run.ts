import { formatByteSize, redactUrl } from '@ipfs-cluster/api'
import { resolve } from 'node:path'
import { bool, ExitError, isAnsiTerminal, LiveLine, string } from '@ipfs-cluster/cli-kit'
import { ConfigError, loadIdentity, lockDirectory, overrideIdentity } from '@ipfs-cluster/config'
import type { Identity, ServiceConfig } from '@ipfs-cluster/config'
import { ipfsHttp } from '@ipfs-cluster/core/ipfs'
import type { IpfsConnector } from '@ipfs-cluster/core/ipfs'
import { pinNameOf } from '@ipfs-cluster/core/internal-do-not-import/tracker/volunteer'
import type { VolunteerInit } from '@ipfs-cluster/core/internal-do-not-import/tracker/volunteer'
import {
  checkSandbox,
  findInvitation,
  loadPeer,
  openLog,
  readLogLevels,
  runDaemon,
  StopSignals
} from '@ipfs-cluster/daemon'
import type { LineLog } from '@ipfs-cluster/daemon'
import { startAll, stopAll, withTimeout } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import { forVolunteer, isRoutine } from '../advice.ts'
import { clearSocket } from '../api-socket.ts'
import { followerClient } from '../api.ts'
import { ALLOWED_BUDGET, parseBudget, volunteerInit } from '../budget.ts'
import { doing, FollowCommand } from '../command.ts'
import { correctSource } from '../correct-source.ts'
import { protectFormerPins } from '../former/pins.ts'
import { followCurrentCluster, readReplacement, replacementWarning } from '../former/replacement.ts'
import { PROGRAM } from '../globals.ts'
import { initialize, isInitialized, nextStep } from '../initialize.ts'
import { waitForIpfs } from '../ipfs/wait.ts'
import { EmbeddedNode } from '../ipfs/embedded-node.ts'
import { chooseNode, exposureWarning, isPrivate } from '../ipfs/node.ts'
import type { NodeChoice } from '../ipfs/node.ts'
import { readNodeOrigin, saveNodeOrigin } from '../ipfs/node-origin.ts'
import { withOwnPins } from '../ipfs/own-pins.ts'
import { beginTakeover, finishTakeover, PinOrigins } from '../ipfs/pin-origins.ts'
import { formatRates, parseRates } from '../ipfs/rates.ts'
import type { Rates } from '../ipfs/rates.ts'
import { changesToKubo } from '../ipfs/revise-choice.ts'
import { canChooseOtherPort, listenOnFreePorts } from '../listen.ts'
import { ProgressLog } from '../pinset/progress.ts'
import { statusRecorder } from '../pinset/status.ts'
import { hasStore } from '../pinset/stored.ts'
import { readSettings, writeSettings } from '../settings.ts'
import type { FollowerSettings } from '../settings.ts'
import { followerConfig, variableWarnings, warningsOf } from '../template/follower-config.ts'
import { loadTemplate, readCopy, saveCopy } from '../template/load.ts'
import type { Template } from '../template/load.ts'
import { withScheme } from '../template/source.ts'
import { gateway } from './init.ts'

/** Milliseconds to wait for Kubo. */
const IPFS_TIMEOUT = 120_000

const TIMED_OUT = `timed out waiting for IPFS to be available
  Start Kubo, or set its address in CLUSTER_IPFSHTTP_NODEMULTIADDRESS. To run without Kubo, pass --embedded-ipfs.`

const NO_RATES =
  'error : --upload-rate and --download-rate need the embedded IPFS node, because Kubo cannot limit its bandwidth. ' +
  'Add --embedded-ipfs, which downloads the content again, or omit the limits'

const MAX_STARTS = 5

/** The log levels of a follower, which omit the access log of the REST API. */
const LOG_LEVELS = 'info,restapilog:error'

interface RunSettings extends FollowerSettings {
  /** Returns the settings of a follower with a storage budget, which depend on its node. */
  readonly volunteerFor: (choice: NodeChoice) => VolunteerInit | undefined
  /** The limits on the command line. */
  readonly rates: Rates
}

export class Run extends FollowCommand {
  static override summary = 'runs the follower peer'
  static override usage = ''
  static override flags = {
    init: string({ summary: 'initialize cluster peer with the given URL before running' }),
    gateway,
    'embedded-ipfs': bool({ summary: 'use the embedded IPFS node even if Kubo is installed' }),
    storage: string({ summary: 'store only a share of the content, up to a size such as 200GB' }),
    'upload-rate': string({ summary: 'send at most this much content per second, such as 1MB (0 for no limit)' }),
    'download-rate': string({ summary: 'fetch at most this much content per second, such as 5MB (0 for no limit)' }),
    gc: bool({ summary: "with a storage budget, run Kubo's garbage collection to free disk space" }),
    'stop-with-stdin': bool({
      hidden: true,
      summary: 'shut down when standard input closes, so that the peer exits with its parent process'
    })
  }
  static override description = `
Runs the follower peer until you stop it. The follower downloads the
cluster's configuration, connects to the other peers, and pins the cluster's
content on the local IPFS node. A follower cannot change the pinset.

Create the follower first with "init", or pass --init to create and run it in
one step. If you mistype the configuration URL, pass --init again with the
correct URL. After the first successful download, --init can no longer change
the URL.

In a container, or if Kubo is set up on this machine, the follower waits up to
two minutes for Kubo to respond. Otherwise, the follower starts an embedded
IPFS node. A new follower with an invitation uses Kubo only if it responds at
once, and one of a private cluster uses the embedded node.

Later runs continue to use the embedded node. They change to a Kubo that
responds only if the follower has chosen the node itself, the node has no
pins, and the cluster is public. The RPC API of the node requires the password
in ipfs_connector.ipfshttp.auth_secret, which the follower generates and saves
in its service.json.

The bandwidth limits need the embedded node, and are saved for later runs.

If a configured port is in use, the follower selects a free port and saves it
for later runs.

With --storage, the follower stores a stable share of the pins that are
allocated to every peer, and saves the budget for later runs. Pins that are
allocated to this follower come first, even if they exceed the budget.

The follower unpins content to stay within the budget. It keeps the pins that
Kubo already had. Kubo frees the disk space only if you pass --gc or collect
garbage yourself. Garbage collection deletes all unpinned content, including
your own.
`

  /** A private configuration that was fetched before the embedded node was chosen. */
  #fetched: Template | undefined

  async run(): Promise<number> {
    const { flags } = this.input(Run)
    const newBudget = parseBudget(flags.storage)
    if (flags.storage !== '' && newBudget === undefined)
      throw new ExitError(`error : --storage ${JSON.stringify(flags.storage)} is not ${ALLOWED_BUDGET}`)
    const rates = parseRates(flags)
    using stop = new StopSignals(this.context.stderr)
    if (flags['stop-with-stdin']) stop.stopAtEndOf(this.context.stdin)
    const isNew = flags.init !== '' && (await this.#initialize(flags.init, flags.gateway))
    await this.requireInitialized()
    const settings = await this.reading(() => readSettings(this.directory))
    const budget = newBudget ?? settings.budget
    if (flags.gc && budget === undefined) throw new ExitError('error : --gc requires a storage budget. Add --storage')
    let choice = await this.#chooseNode(settings, flags['embedded-ipfs'], stop)
    if (choice.kind === 'kubo' && (rates.uploadRate || rates.downloadRate)) throw new ExitError(NO_RATES)
    if (isNew && choice.kind === 'kubo') this.print(nextStep(this.cluster))
    this.print(`Starting the IPFS Cluster follower peer for "${this.cluster}".\nCTRL-C to stop it.`)
    if (choice.kind === 'kubo') {
      await this.#waitFor(choice.address, stop)
      // The configuration may be available only now, for example through Kubo's gateway, so the node is chosen again.
      choice = await this.#chooseNode(settings, false, stop)
    }
    await using _lock = await doing('creating datastore', () => lockDirectory(this.directory, PROGRAM))
    if (budget !== settings.budget) await writeSettings(this.directory, { budget })
    if (budget !== undefined) this.print(`Storage budget: ${formatByteSize(budget)}.`)
    await this.#saveRates(settings, choice, rates)
    if (flags['embedded-ipfs']) await saveNodeOrigin(this.directory, 'requested')
    else if (choice.kind === 'embedded' && choice.isNew) await saveNodeOrigin(this.directory, 'automatic')
    const mayImport = async (): Promise<boolean> => (await readReplacement(this.directory)) === undefined
    const volunteerFor: RunSettings['volunteerFor'] = (node) =>
      budget === undefined ? undefined : { ...volunteerInit(budget, node, flags.gc), mayImport }
    try {
      return await this.#runOnFreePorts({ ...settings, volunteerFor, rates }, choice, stop)
    } catch (err) {
      if (stop.signal.aborted) return 0
      throw err
    }
  }

  /**
   * Chooses the IPFS node. Kubo would publish the content of a private cluster, so a new follower of such a cluster
   * uses Kubo only on request.
   */
  async #chooseNode(settings: FollowerSettings, mustBeEmbedded: boolean, { signal }: StopSignals): Promise<NodeChoice> {
    const { directory } = this
    const hasRun = (): Promise<boolean> => hasStore(directory)
    const isInvited = (await readNodeOrigin(directory)) === 'invitation'
    const options = { mustBeEmbedded, hasRun, isInvited, signal }
    const choice = await this.reading(() => chooseNode(settings, this.context.env, options))
    if (choice.kind === 'embedded' || !choice.isDetected || (await hasRun())) return choice
    // An error is ignored here. The start reports it later, in the same order as the Go release.
    const template = await loadTemplate(directory, urlOf(settings), { signal }).catch(() => undefined)
    if (template === undefined || !isPrivate(template.config)) return choice
    // A private node cannot fetch a configuration that only Kubo has found, so a copy is saved first.
    await doing(`saving the configuration in ${directory.path}`, () => saveCopy(directory, template))
    this.#fetched = template
    return chooseNode(settings, this.context.env, { mustBeEmbedded: true })
  }

  /** Saves and prints the bandwidth limits. A new node saves its settings only once it has started. */
  async #saveRates({ ipfsNode }: FollowerSettings, choice: NodeChoice, rates: Rates): Promise<void> {
    if (ipfsNode !== undefined && Object.keys(rates).length > 0)
      await writeSettings(this.directory, { ipfsNode: { ...ipfsNode, ...rates } })
    const limits = formatRates({ ...(choice.kind === 'embedded' ? choice.node : ipfsNode), ...rates })
    if (limits === undefined) return
    if (choice.kind === 'embedded') this.print(`Bandwidth limits: ${limits}.`)
    else this.context.stderr.write('warning: the saved bandwidth limits do not apply, because the follower uses Kubo\n')
  }

  /**
   * Runs the peer, and retries if a port is taken. Another process, such as a follower that starts at the same time,
   * can take a free port before the peer listens.
   */
  async #runOnFreePorts(settings: RunSettings, first: NodeChoice, stop: StopSignals): Promise<number> {
    const { env } = this.context
    let choice = first
    for (let attempt = 1; ; attempt++) {
      try {
        const status = await this.#runPeer(settings, choice, stop)
        if (status !== undefined) return status
        choice = await chooseNode(await readSettings(this.directory), env)
      } catch (err) {
        if (attempt === MAX_STARTS || !canChooseOtherPort(err, choice, env)) throw err
        this.print('Another program has taken a port. Starting again.')
        if (choice.kind === 'embedded')
          choice = await chooseNode(await readSettings(this.directory), env, { mustBeEmbedded: true })
      }
    }
  }

  /** @returns true if the follower was created now */
  async #initialize(source: string, from: string): Promise<boolean> {
    const { cluster, directory } = this
    const invitation = await findInvitation(source, this.context)
    const init = { cluster, directory, source, invitation, gateway: from, io: this.context }
    if (!(await isInitialized(init))) {
      await initialize(init)
      return true
    }
    if (invitation !== undefined || !(await correctSource(init))) {
      this.print('Configuration for this cluster already exists. Skipping initialization.')
      this.print(`If you wish to re-initialize, simply delete ${directory.path}\n`)
    }
    return false
  }

  async #waitFor(address: string, stop: StopSignals): Promise<void> {
    this.print('Checking if IPFS is online (will wait for 2 minutes)...')
    const onWaiting = (line: string): void => this.print(line)
    if (await waitForIpfs(address, onWaiting, withTimeout(IPFS_TIMEOUT, stop.signal))) return
    throw new ExitError(stop.signal.aborted ? 'error : stopped while waiting for the IPFS daemon' : TIMED_OUT)
  }

  /** @returns the exit status; undefined if the follower has changed to Kubo, and must start again */
  async #runPeer(settings: RunSettings, chosen: NodeChoice, stop: StopSignals): Promise<number | undefined> {
    const { directory } = this
    const { env } = this.context
    const { source, listenMultiaddress, rates } = settings
    const volunteer = settings.volunteerFor(chosen)
    const choice = chosen.kind === 'embedded' ? { ...chosen, node: { ...chosen.node, ...rates } } : chosen
    const ipfsNode = choice.kind === 'embedded' ? choice.node : undefined
    const { logger, line } = this.#openLog()
    checkSandbox(env, logger.forComponent('service'))
    const identity = await this.reading(() => this.#identity())
    await using embedded = this.#embeddedNode(choice, identity, logger, stop)
    const url = (await embedded?.prepareSource(urlOf(settings))) ?? urlOf(settings)
    if (url !== '') logger.forComponent('config').info(`loading configuration from ${url}`)
    const template = this.#fetched ?? (await this.reading(() => loadTemplate(directory, url, stop)))
    this.printStale(template)
    const configOf = (published: ServiceConfig): ServiceConfig =>
      followerConfig(published, { directory, env, ipfsNode, listenMultiaddress })
    const config = await this.reading(() => configOf(template.config))
    await doing(`saving the configuration in ${directory.path}`, async () => {
      const previous = (await readCopy(directory, undefined))?.config
      await beginTakeover(directory)
      await followCurrentCluster({
        directory,
        peerId: identity.id,
        config,
        previous: previous && configOf(previous),
        wasPrivate: isPrivate(previous)
      })
      await saveCopy(directory, template)
    })
    const node = await embedded?.start(template.config)
    if (embedded !== undefined) config.ipfsConnector.ipfshttp.authSecret = await embedded.authSecret()
    const log = logger.forComponent('cluster')
    if (choice.kind === 'embedded' && !choice.isNew) {
      const running = { template: template.config, node: choice.node, connector: config.ipfsConnector.ipfshttp }
      if (await changesToKubo({ ...running, directory, env, log, signal: stop.signal })) return undefined
    }
    const replacement = await readReplacement(directory)
    const warnings = [
      ...warningsOf(config),
      ...variableWarnings({ ...config, ipfsNode }, env),
      replacement && replacementWarning(replacement, this.commandLine),
      isPrivate(template.config) ? exposureWarning(ipfsNode, env, this.commandLine) : undefined
    ]
    for (const warning of warnings) if (warning !== undefined) log.warn(warning)
    await clearSocket(directory, env)
    // Loading takes long enough for another program to take a free port, so it precedes the choice of the ports.
    await loadPeer()
    await listenOnFreePorts(config, { directory, env, log })
    const peer = { config, identity, directory, source: redactUrl(source) }
    await using origins = new PinOrigins(directory)
    await doing('creating datastore', () =>
      finishTakeover({ ...peer, peerId: identity.id, origins, log, signal: stop.signal })
    )
    const ipfs = ipfsHttp(config.ipfsConnector.ipfshttp)({})
    const client = followerClient(directory, env)
    const tasks: Startable[] = []
    const onReady = (): void => {
      tasks.push(
        new ProgressLog({ log, client, peerId: identity.id, ipfs, line, hasShare: volunteer !== undefined }),
        statusRecorder({ directory, client, peerId: identity.id }, log)
      )
      void startAll(tasks)
    }
    const ownPins = { name: pinNameOf(identity.id), origins, hasBudget: volunteer !== undefined, log }
    const wrapConnector = (connector: IpfsConnector): IpfsConnector =>
      protectFormerPins(node === undefined ? withOwnPins(connector, ownPins) : connector, directory)
    try {
      return await runDaemon({ ...peer, logger, stop, io: this.context, volunteer, node, wrapConnector, onReady })
    } finally {
      await stopAll([ipfs, ...tasks])
    }
  }

  /** On a terminal, the log shares standard error with a progress line, and omits routine messages. */
  #openLog(): { logger: LineLog; line: LiveLine | undefined } {
    const { commandLine } = this
    const { env, stderr } = this.context
    const line = isAnsiTerminal(stderr) ? new LiveLine(stderr) : undefined
    const write = (text: string): unknown => {
      line?.clear()
      return stderr.write(text)
    }
    const { levels } = readLogLevels({ debug: false, loglevel: LOG_LEVELS })
    const rewrite = (message: string): string | undefined =>
      line !== undefined && isRoutine(message) ? undefined : forVolunteer(message, commandLine)
    return { logger: openLog(levels, { env, stderr: { write } }, { rewrite }), line }
  }

  #embeddedNode(
    choice: NodeChoice,
    { id }: Identity,
    logger: LineLog,
    { signal }: StopSignals
  ): EmbeddedNode | undefined {
    if (choice.kind === 'kubo') return undefined
    const { directory } = this
    if (choice.isNew) this.print(`Using an embedded IPFS node in ${resolve(directory.path, choice.node.repo)}.`)
    return new EmbeddedNode({ directory, owner: id, env: this.context.env, logger, signal }, choice)
  }

  async #identity(): Promise<Identity> {
    const { identity: path } = this.directory
    const identity = await loadIdentity(path)
    if (identity !== undefined) return overrideIdentity(identity, this.context.env)
    const allowed =
      `a valid identity.json. Restore it from a backup, or delete the directory and run "${PROGRAM} NAME ` +
      'init" again'
    throw new ConfigError(`error loading identity: ${path} is missing`, { path: [], allowed })
  }
}

/** Returns the URL of the published configuration; empty if service.json is the configuration itself. */
function urlOf({ source }: FollowerSettings): string {
  return source === '' ? '' : withScheme(source)
}
