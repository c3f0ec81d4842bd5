import { createReadStream } from 'node:fs'
import { pipeline } from 'node:stream/promises'
import { createBrotliDecompress, createGunzip } from 'node:zlib'
import { unpackTar } from 'modern-tar/fs'

/**
 * Unpacks a `.tar.gz` or `.tar.br` fixture into a directory.
 *
 * @param names - top-level entries to unpack. Default: all
 */
export async function unpackArchive(archive: URL, directory: string, names: readonly string[] = []): Promise<void> {
  const decompress = archive.pathname.endsWith('.br') ? createBrotliDecompress() : createGunzip()
  const filter = ({ name }: { name: string }): boolean => names.length === 0 || names.includes(name.split('/')[0] ?? '')
  await pipeline(createReadStream(archive), decompress, unpackTar(directory, { filter }))
}
