import { spawnSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { basename, dirname } from 'node:path'

/** Unpacks a tarball of npm, whose files are all in one directory. */
export function unpack(tarball: string, directory: string): void {
  mkdirSync(directory, { recursive: true })
  tar(['-xzf', tarball, '-C', directory, '--strip-components=1'])
}

/** Options for reproducible archives: independent of users, umask, directory order and time. */
const REPRODUCIBLE = [
  '--format=ustar',
  '--sort=name',
  '--owner=0',
  '--group=0',
  '--numeric-owner',
  '--mode=u=rwX,go=rX',
  // Not compressed by Node, whose zlib gives different results on each processor architecture.
  '--use-compress-program=gzip --no-name'
]

/**
 * Creates a reproducible archive of a directory. Needs GNU tar.
 *
 * @param time - modification time of all files, in seconds since 1970
 */
export function packDirectory(directory: string, archive: string, time: number): void {
  tar([...REPRODUCIBLE, `--mtime=@${time}`, '-cf', archive, '-C', dirname(directory), basename(directory)])
}

function tar(args: readonly string[]): void {
  const { status, stderr, error } = spawnSync('tar', args, { encoding: 'utf8' })
  if (status !== 0) throw new Error(`tar ${args.join(' ')} failed: ${error?.message ?? stderr}`)
}
