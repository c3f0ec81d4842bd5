import { packTar } from 'modern-tar'
import type { TarEntry } from 'modern-tar'
import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'

/** Unpacks a tarball of npm, whose files are all in one directory. */
export function unpack(tarball: string, directory: string): void {
  mkdirSync(directory, { recursive: true })
  execFileSync('tar', ['-xzf', tarball, '-C', directory, '--strip-components=1'])
}

/**
 * Creates a reproducible, compressed archive of a directory.
 *
 * @param time - modification time of all files, in seconds since 1970
 */
export async function packDirectory(directory: string, archive: string, time: number): Promise<void> {
  // Not compressed by Node, whose zlib gives different results on each processor architecture.
  writeFileSync(archive, execFileSync('gzip', ['-n'], { input: await tarOf(directory, time), maxBuffer: Infinity }))
}

/** An archive that is independent of users, umask, directory order and time. BSD tar has no options for that. */
export async function tarOf(directory: string, time: number): Promise<Uint8Array> {
  const paths = ['', ...readdirSync(directory, { recursive: true, encoding: 'utf8' })].sort()
  const mtime = new Date(time * 1000)
  return await packTar(
    paths.map((path): TarEntry => {
      const name = join(basename(directory), path)
      const stats = statSync(join(directory, path))
      if (stats.isDirectory()) return { header: { name: `${name}/`, type: 'directory', size: 0, mode: 0o755, mtime } }
      const mode = (stats.mode & 0o100) === 0 ? 0o644 : 0o755
      return { header: { name, size: stats.size, mode, mtime }, body: readFileSync(join(directory, path)) }
    })
  )
}
