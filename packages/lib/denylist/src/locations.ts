import { join } from 'node:path'

/**
 * The directories in which Kubo searches for lists, from the lowest precedence to the highest.
 *
 * @param repo - repository of the IPFS node. The default is Kubo's: `IPFS_PATH` or `~/.ipfs`
 */
export function denylistDirectories(env: Readonly<Record<string, string | undefined>>, repo?: string): string[] {
  const { HOME: home = '', XDG_CONFIG_HOME: config = '', IPFS_PATH: kubo = '' } = env
  const below = (parent: string, name: string): string => parent && join(parent, name)
  const parents = ['/etc/ipfs', below(config || below(home, '.config'), 'ipfs'), repo ?? (kubo || below(home, '.ipfs'))]
  return parents.filter((parent) => parent !== '').map((parent) => join(parent, 'denylists'))
}

/** The file through which a peer passes the cluster's denylist to its embedded IPFS node. */
export function clusterDenylistPath(repo: string): string {
  return join(repo, 'cluster.deny')
}
