import { createHash } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { encodeCarHeader, encodeSectionHeader } from '@ipfs-cluster/dag'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { create as createDigest } from 'multiformats/hashes/digest'
import { sha256 } from 'multiformats/hashes/sha2'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { noise } from '../lib/noise.ts'
import { copyRealTree, FILE_SOURCE } from '../lib/real-content.ts'

const FILES_PER_DIRECTORY = 20
const FILE_SIZE = 2000

/** The `Data` of a UnixFS directory. */
const DIRECTORY = Uint8Array.of(8, 1)

/** Files to upload. Generated ones share no block with each other. Both implementations get the same. */
export class Sources implements Disposable {
  readonly #directory = temporaryDirectory()
  readonly #isReal: boolean
  #serial = 0

  constructor(isReal: boolean) {
    this.#isReal = isReal
  }

  /** A path that does not exist. */
  path(): string {
    return join(this.#directory.path, String(this.#serial++))
  }

  bytes(size: number): Uint8Array {
    if (!this.#isReal) return noise(this.#serial++, size)
    // Each part of the program starts at another offset, so that chunks of a fixed size differ.
    return Buffer.alloc(size, readFileSync(FILE_SOURCE).subarray(this.#serial++ * 4099))
  }

  file(size: number): string {
    return this.#write(this.bytes(size))
  }

  /** A directory with subdirectories. */
  tree(files: number): string {
    const path = this.path()
    if (this.#isReal) copyRealTree(path, files)
    else
      for (let i = 0; i < files; i += FILES_PER_DIRECTORY)
        this.#fill(join(path, String(i)), Math.min(FILES_PER_DIRECTORY, files - i), FILE_SIZE)
    return path
  }

  /** A directory of tiny files, named by {@link fileName}. */
  flat(files: number): string {
    const path = this.path()
    this.#fill(path, files, 40)
    return path
  }

  /** A CAR file of a directory with subdirectories. */
  car(files: number): string {
    const sections: Uint8Array[] = []
    const put = (code: number, bytes: Uint8Array): CID => {
      const cid = CID.createV1(code, createDigest(sha256.code, createHash('sha256').update(bytes).digest()))
      sections.push(encodeSectionHeader(cid.bytes, bytes.length), bytes)
      return cid
    }
    const directory = (count: number, entry: () => CID): CID => {
      const Links = Array.from({ length: count }, (_, i) => ({ Name: fileName(i), Hash: entry(), Tsize: FILE_SIZE }))
      return put(dagPb.code, dagPb.encode({ Data: DIRECTORY, Links }))
    }
    const root = directory(Math.ceil(files / FILES_PER_DIRECTORY), () =>
      directory(FILES_PER_DIRECTORY, () => put(raw.code, noise(this.#serial++, FILE_SIZE)))
    )
    return this.#write(Buffer.concat([encodeCarHeader([root]), ...sections]))
  }

  [Symbol.dispose](): void {
    this.#directory[Symbol.dispose]()
  }

  #write(bytes: Uint8Array): string {
    const path = this.path()
    writeFileSync(path, bytes)
    return path
  }

  #fill(directory: string, files: number, size: number): void {
    mkdirSync(directory, { recursive: true })
    for (let i = 0; i < files; i++)
      writeFileSync(join(directory, fileName(i)), Buffer.from(noise(this.#serial++, size / 2)).toString('hex'))
  }
}

export function fileName(index: number): string {
  return `file-${String(index).padStart(6, '0')}.txt`
}
