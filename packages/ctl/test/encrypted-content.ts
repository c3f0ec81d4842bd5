/** Reads and forges encrypted directories without the engine's reader and writer. */
import { hash } from 'node:crypto'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { INDEX_NAME, parseCid } from '@ipfs-cluster/api'
import { Decrypter, Encrypter, generateIdentity, identityToRecipient } from 'age-encryption'
import {
  formatIndex,
  formatPage,
  formatRow,
  PAGE_NAME,
  parseIndex,
  parsePage
} from '../../snapshots/src/format/pages.ts'
import type { EntryRow, Index, Piece, Row } from '../../snapshots/src/format/pages.ts'
import type { ServedContent } from './served-content.ts'

const METADATA = { mode: 0o700, uid: 0, gid: 0, mtimeNs: undefined }
const PAGE = 'f'.repeat(32)

export type ForgedRow = (Partial<EntryRow> & Pick<EntryRow, 'path'>) | Row

export interface Forgery {
  readonly rows: readonly ForgedRow[]
  /** The content of each piece, by its name. */
  readonly pieces?: Record<string, string | Uint8Array>
  readonly header?: Partial<Index>
  /** The path that the index gives for the first row. @default 'a' */
  readonly first?: string
  /** Changes the text of the page. */
  readonly editPage?: (text: string) => string
  /** The hash of the page that the index claims. @default that of its text */
  readonly pageHash?: string
  /** Authenticates the index with the key of the user, instead of another one. */
  readonly isAuthentic?: boolean
  /** These turn the texts into the plaintext of their age files. @default none for the index, and compression */
  readonly encodeIndex?: (text: string) => Uint8Array | string
  readonly encodePage?: (text: string) => Uint8Array | string
}

export const compressed = (content: string | Uint8Array): Buffer => zstdCompressSync(content)

export function pieceOf(name: string, content: string | Uint8Array): Piece {
  return { name, size: Buffer.byteLength(content), sha256: hash('sha256', content) }
}

/** The fields of a file that is the whole piece. */
export function fileIn(piece: Piece): Partial<EntryRow> {
  return { size: piece.size, sha256: piece.sha256, piece, offset: 0 }
}

export class EncryptedContent {
  readonly #served: ServedContent
  readonly #keyFile: string | undefined

  /** @param keyFile - defaults to that of the home directory */
  constructor(served: ServedContent, keyFile?: string) {
    this.#served = served
    this.#keyFile = keyFile
  }

  get identity(): string {
    return /AGE-\S+/.exec(
      readFileSync(this.#keyFile ?? this.#served.at('.config/ipfs-cluster-ctl/key.txt'), 'utf8')
    )![0]
  }

  async ciphertext(path: string): Promise<Uint8Array> {
    return (await this.#served.peer.root.open('rest', `GET /content/${path}`)).bytes()
  }

  async plaintext(path: string): Promise<Buffer> {
    const decrypter = new Decrypter()
    decrypter.addIdentity(this.identity)
    const data = Buffer.from(await decrypter.decrypt(await this.ciphertext(path)))
    return path.endsWith(INDEX_NAME) ? Buffer.from(`${String(data).trimEnd()}\n`) : zstdDecompressSync(data)
  }

  async index(root: string): Promise<ReturnType<typeof parseIndex>> {
    return parseIndex(String(await this.plaintext(`${root}/${INDEX_NAME}`)), [this.identity])
  }

  /** All rows, each with the IPFS path of its page directory. */
  async rows(root: string): Promise<(Row & { page: string })[]> {
    const rows: (Row & { page: string })[] = []
    for (const { name } of (await this.index(root)).index.pages) {
      const page = `${root}/${name}`
      rows.push(...parsePage(String(await this.plaintext(`${page}/${PAGE_NAME}`))).map((row) => ({ ...row, page })))
    }
    return rows
  }

  /** The plaintext of every object that the page directories link, whether or not a row names it. */
  async objects(root: string): Promise<Buffer[]> {
    const objects: Buffer[] = []
    for (const { name: page } of (await this.index(root)).index.pages) {
      const { lines } = await this.#served.peer.root.rest(`GET /content/${root}/${page}?format=list`)
      for (const { name } of lines) objects.push(await this.plaintext(`${root}/${page}/${name}`))
    }
    return objects
  }

  /** Adds an encrypted directory of one page, as anyone can who has the public key. @returns its root */
  async forge(forgery: Forgery): Promise<string> {
    const { rows, pieces = {}, first = 'a', encodeIndex = (text) => text, encodePage = compressed } = forgery
    const { at, outputOf } = this.#served
    const encrypter = new Encrypter()
    encrypter.addRecipient(await identityToRecipient(this.identity))
    const save = async (path: string, plaintext: Uint8Array | string): Promise<void> =>
      writeFileSync(at(`forged/${path}`), await encrypter.encrypt(plaintext))
    rmSync(at('forged'), { recursive: true, force: true })
    mkdirSync(at(`forged/${PAGE}`), { recursive: true })
    for (const [name, content] of Object.entries(pieces)) await save(`${PAGE}/${name}`, compressed(content))
    const formatted = formatPage(
      rows.map((row) => formatRow(row.type === 'part' ? row : { type: 'file', size: 0, ...METADATA, ...row }))
    )
    const text = forgery.editPage?.(formatted) ?? formatted
    await save(`${PAGE}/${PAGE_NAME}`, encodePage(text))
    const cid = parseCid(await outputOf(['add', '-r', '-Q', at(`forged/${PAGE}`)]))
    const sha256 = forgery.pageHash ?? hash('sha256', text)
    const index: Index = {
      alias: '',
      owner: '',
      history: PAGE,
      counter: 99,
      time: 0,
      isIncomplete: false,
      key: PAGE + PAGE,
      options: '',
      root: { ...METADATA, type: 'directory' },
      recipients: [],
      ...forgery.header,
      pages: [{ name: PAGE, cid, size: 0, sha256, first: { path: first, position: 0 } }]
    }
    const identity = forgery.isAuthentic === true ? this.identity : await generateIdentity()
    await save(INDEX_NAME, encodeIndex(formatIndex(index, [identity])))
    return outputOf(['add', '-r', '-Q', at('forged')])
  }
}
