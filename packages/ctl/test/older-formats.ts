/** Writes encrypted directories in the formats of earlier releases, from their specifications, as an attacker could. */
import { createHmac, hash, hkdfSync } from 'node:crypto'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { INDEX_NAME, MANIFEST_NAME } from '@ipfs-cluster/api'
import { Encrypter, identityToRecipient } from 'age-encryption'
import type { Index } from '../../snapshots/src/format/pages.ts'
import { compressed, EncryptedContent, fileIn, pieceOf } from './encrypted-content.ts'
import type { ServedContent } from './served-content.ts'

const OBJECT = 'e'.repeat(32)
const PAGE = 'f'.repeat(32)

/** A directory with the one entry `file`. */
export interface OlderVersion {
  readonly content: string
  readonly header?: Partial<Pick<Index, 'alias' | 'owner' | 'history' | 'counter' | 'key' | 'recipients'>>
  /** The private key that authenticates the index. @default none */
  readonly writer?: string
  /** Changes the text of the manifest, or of the page of format 1. */
  readonly edit?: (text: string) => string
}

export class OlderFormats {
  readonly #served: ServedContent
  readonly #encrypted: EncryptedContent

  /** @param keyFile - the key for which pages and files are encrypted. Defaults to that of the home directory */
  constructor(served: ServedContent, keyFile?: string) {
    this.#served = served
    this.#encrypted = new EncryptedContent(served, keyFile)
  }

  /** @returns the root, like the other methods */
  async ageFile(content: string): Promise<string> {
    await this.#save({ file: content })
    return this.#add('file')
  }

  async manifest({ content, edit = String }: OlderVersion): Promise<string> {
    const root = 'directory\t700\t0\t0\t-\t0\t-\t-\t.\n'
    const text = `ipfs-cluster-manifest 1 ${'0'.repeat(64)}\n${root}${rowOf(content, './file')}`
    await this.#save({ [OBJECT]: content, [MANIFEST_NAME]: edit(text) })
    return this.#add('')
  }

  /** @param reader - the private key for which the index is encrypted, if it is not that of the pages */
  async format1({ content, header = {}, writer, edit = String }: OlderVersion, reader?: string): Promise<string> {
    const { alias = '', counter = 99, key = PAGE + PAGE, recipients = [] } = header
    const page = edit(`ipfs-cluster-page 1\n${rowOf(content, 'file')}`)
    await this.#save({ [`${PAGE}/${OBJECT}`]: content, [`${PAGE}/page.age`]: page })
    const lines = [
      `ipfs-cluster-index 1\nalias\t${alias}\ncounter\t${counter}\nkey\t${key}\noptions\t\nroot\t700\t0\t0\t-\n`,
      ...recipients.map((each) => `recipient\t${each.key}\t${each.role}\n`),
      `page\t${PAGE}\t${await this.#add(PAGE)}\t0\tfile\n`
    ]
    await this.#write(INDEX_NAME, withMac(lines.join(''), writer), reader)
    return this.#add('')
  }

  format3({ content, header = {}, writer }: OlderVersion): Promise<string> {
    const piece = pieceOf(OBJECT, content)
    const lowered = (text: string): string => text.replace(' 4\n', ' 3\n')
    return this.#encrypted.forge({
      rows: [{ path: 'file', ...fileIn(piece) }],
      pieces: { [OBJECT]: content },
      first: 'file',
      header,
      editPage: lowered,
      encodeIndex: (text) => compressed(withMac(lowered(text).replaceAll(/^(incomplete|mac)\t.*\n/gm, ''), writer))
    })
  }

  async #save(files: Record<string, string>): Promise<void> {
    rmSync(this.#served.at('older'), { recursive: true, force: true })
    for (const [path, plaintext] of Object.entries(files)) await this.#write(path, plaintext)
  }

  async #write(path: string, plaintext: string, reader = this.#encrypted.identity): Promise<void> {
    const encrypter = new Encrypter()
    encrypter.addRecipient(await identityToRecipient(reader))
    mkdirSync(this.#served.at(path.includes('/') ? `older/${PAGE}` : 'older'), { recursive: true })
    writeFileSync(this.#served.at(`older/${path}`), await encrypter.encrypt(plaintext))
  }

  #add(path: string): Promise<string> {
    return this.#served.outputOf(['add', '-r', '-Q', this.#served.at(`older/${path}`)])
  }
}

function rowOf(content: string, path: string): string {
  return `file\t600\t0\t0\t-\t${Buffer.byteLength(content)}\t${hash('sha256', content)}\t${OBJECT}\t${path}\n`
}

function withMac(body: string, identity: string | undefined): string {
  if (identity === undefined) return body
  const key = Buffer.from(hkdfSync('sha256', identity, '', body.split('\n', 1)[0]!, 32))
  return `${body}mac\t${createHmac('sha256', key).update(body).digest('hex')}\n`
}
