import { GoCommand } from '@ipfs-cluster/cli-kit'
import type { CommandContext } from '@ipfs-cluster/cli-kit'
import { defaultDirectory, lockDirectory, peerDirectory } from '@ipfs-cluster/config'
import type { DirectoryLock, PeerDirectory } from '@ipfs-cluster/config'
import { during, openLog, readLogLevels } from '@ipfs-cluster/daemon'
import type { LineLog } from '@ipfs-cluster/daemon'
import { PROGRAM } from './globals.ts'
import type { Globals } from './globals.ts'

/** A command that works in the directory of a peer and writes a log. */
export abstract class ServiceCommand extends GoCommand<Globals> {
  /** The peer directory, from `--config` or the default. */
  protected get directory(): PeerDirectory {
    return directoryOf(this.context)
  }

  /** Creates a log on standard error with the requested levels. */
  protected openLog(): LineLog {
    return openLog(readLogLevels(this.context.globals).levels, this.context)
  }

  /**
   * Locks the directory against other commands and peers.
   *
   * @throws ExitError if the lock cannot be obtained
   */
  protected async lock(): Promise<DirectoryLock> {
    return during('obtaining execution lock', () => lockDirectory(this.directory, PROGRAM))
  }
}

/** Returns the peer directory, from `--config` or the default. */
export function directoryOf({ globals, env }: CommandContext<Globals>): PeerDirectory {
  return peerDirectory(globals.config === '' ? defaultDirectory(env) : globals.config)
}
