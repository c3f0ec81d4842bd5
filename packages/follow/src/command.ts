import { ExitError, GoCommand, sharesTerminal, shellWord } from '@ipfs-cluster/cli-kit'
import { ConfigError } from '@ipfs-cluster/config'
import { adviceFor, stepToName } from '@ipfs-cluster/daemon/failure'
import { messageOf } from '@ipfs-cluster/runtime'
import { exists } from './files.ts'
import { followerDirectory, followersDirectory } from './directory.ts'
import type { FollowerDirectory } from './directory.ts'
import { PROGRAM } from './globals.ts'
import type { Globals } from './globals.ts'
import type { Template } from './template/load.ts'

/** A command for the peer that follows a cluster. */
export abstract class FollowCommand extends GoCommand<Globals> {
  /** Name of the cluster. */
  protected get cluster(): string {
    return this.context.globals.cluster
  }

  protected get directory(): FollowerDirectory {
    const { globals, env } = this.context
    return followerDirectory(followersDirectory(globals.config, env), this.cluster)
  }

  /** The start of a command line for this follower, which works without the environment of this process. */
  protected get commandLine(): string {
    const { globals, env } = this.context
    const config = globals.config === '' ? [] : ['--config', followersDirectory(globals.config, env)]
    return [PROGRAM, ...config, this.cluster].map(shellWord).join(' ')
  }

  protected print(text: string): void {
    this.context.stdout.write(`${text}\n`)
  }

  /** @throws ExitError if there is no directory for the cluster */
  protected async requireInitialized(): Promise<void> {
    if (await exists(this.directory.path)) return
    if (!this.usesAddition && !sharesTerminal(this.context))
      this.print(
        `\nThis cluster peer has not been initialized.\n\nTry running "${PROGRAM} ${this.cluster} init <config-url>" first.`
      )
    throw new ExitError(`error : the follower is not initialized: ${this.directory.path} does not exist`, 1, {
      hints: [`Check the name, or run "${this.commandLine} init CONFIG_URL".`]
    })
  }

  /** Runs a step that reads the configuration, and adds advice to its errors. */
  protected async reading<T>(work: () => Promise<T> | T): Promise<T> {
    const correct = `If the URL is wrong, correct it with "${PROGRAM} ${shellWord(this.cluster)} run --init URL".`
    return doing(`reading the configurations in ${this.directory.path}`, work, (err) => (isFetched(err) ? correct : ''))
  }

  /** Prints a notice if an earlier copy of the configuration is used. */
  protected printStale({ stale }: Template): void {
    if (stale === undefined) return
    const since = stale.since.toISOString()
    this.context.stderr.write(`${messageOf(stale.reason)}\nusing the cached configuration from ${since}\n`)
  }
}

/** True if the error concerns a remote configuration, or fetching it. */
function isFetched(err: unknown): boolean {
  return err instanceof ConfigError && (err.fault.path[0] === 'source' || /^https?:/.test(err.file ?? ''))
}

/**
 * Runs a step. If the step fails, throws an ExitError with the reason, the advice and the name of the step, each on its
 * own line as in the Go release.
 *
 * @param advise - returns further advice; empty if there is none
 */
export async function doing<T>(
  step: string,
  work: () => Promise<T> | T,
  advise: (err: unknown) => string = () => ''
): Promise<T> {
  try {
    return await work()
  } catch (err) {
    if (err instanceof ExitError) throw err
    const lines = [messageOf(err).trimEnd(), adviceFor(err), advise(err), stepToName(step, err)]
    throw new ExitError(lines.filter((line) => line !== '').join('\n'), 1, { cause: err })
  }
}
