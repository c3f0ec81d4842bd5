import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { ExitError } from '@ipfs-cluster/cli-kit'

/** True in the executable that Bun compiles, which cannot run libp2p. */
export function isBunExecutable(): boolean {
  return 'Bun' in globalThis
}

/**
 * Replaces this process with the Node build of the program, with the same arguments and open files.
 *
 * @throws ExitError if the Node build is not installed
 */
export function execNodeForm(env: Readonly<Record<string, string | undefined>>): never {
  // The script that starts the Node build is in lib/bin of a release. In a checkout the executable is in dist/bin.
  const candidates = ['lib/bin', '../../bin'].map((path) => join(dirname(process.execPath), path, 'ipfs-cluster-ctl'))
  const script = candidates.find((path) => existsSync(path))
  const execve = process.execve?.bind(process)
  if (script === undefined || execve === undefined) {
    throw new ExitError(
      `error : libp2p addresses require ${candidates[0]}, which is missing. ` +
        'Install ipfs-cluster-ctl with a symbolic link instead of a copy, or use the HTTP address of the peer.'
    )
  }
  const variables = Object.entries(env).filter((entry): entry is [string, string] => entry[1] !== undefined)
  const argv = [script, ...process.argv.slice(2)]
  return execve(script, argv, { ...Object.fromEntries(variables), IPFS_CLUSTER_CTL_FORM: 'node' })
}
