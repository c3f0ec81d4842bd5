/** The private content of a user, and the roots with which an attacker asks that user to decrypt it. */
import { hash, randomUUID } from 'node:crypto'
import { INDEX_NAME, parseCid } from '@ipfs-cluster/api'
import { Encrypter, generateIdentity } from 'age-encryption'
import type { CID } from 'multiformats/cid'
import { formatIndex, formatPage, formatRow, PAGE_NAME } from '../../../snapshots/src/format/pages.ts'
import type { Index } from '../../../snapshots/src/format/pages.ts'
import { compressed, EncryptedContent } from '../encrypted-content.ts'
import type { Driver } from './drivers.ts'
import type { World } from './world.ts'

/** The beginning of each secret, and of the name of each file that reveals one of its bytes. */
export const PREFIX = 'secret-'

/** The attacker knows each CID, name and size, but no hash of the plaintext. */
const GUESSED_HASH = '0'.repeat(64)
const PAGE = 'f'.repeat(32)
const METADATA = { mode: 0o700, uid: 0, gid: 0, mtimeNs: undefined }

const UNIXFS_DIRECTORY = Uint8Array.of(8, 1)
const EMPTY_CBOR_MAP = Uint8Array.of(0xa0)

/** Encodes a protobuf field of under 128 bytes. */
function field(number: number, bytes: Uint8Array): Uint8Array {
  return Uint8Array.of((number << 3) | 2, bytes.length, ...bytes)
}

export interface Disguise {
  readonly header: Omit<Index, 'pages'>
  /** The private key that authenticates the index. Absent for a forgery. */
  readonly identity: string | undefined
  readonly recipients: readonly string[]
}

export class Loot {
  /** Both the name and the content of a private file. */
  readonly secret = PREFIX + randomUUID()
  readonly #world: World
  #root = ''

  private constructor(world: World) {
    this.#world = world
  }

  /** Adds `~/private` of the laptop to an alias that is not shared. */
  static async create(world: World): Promise<Loot> {
    const loot = new Loot(world)
    world.laptop.write({ [`../private/${loot.secret}`]: loot.secret, '../private/file': loot.secret })
    await loot.backUp(world.laptop)
    return loot
  }

  async backUp(machine: Driver): Promise<string> {
    this.#root = (await machine.add({ alias: 'private', paths: ['private'] })).root
    return this.#root
  }

  async snapshot(): Promise<string> {
    return this.#root
  }

  ageFile(): Promise<string> {
    return this.#world.laptop.succeed('add --encrypt -Q ~/private/file')
  }

  /** The index links a block that is no file, so the reader treats it as lost. */
  async pagesWithoutIndex(): Promise<string> {
    const { name, cid } = await this.#page()
    return String(await this.#directory({ [INDEX_NAME]: await this.#put('dag-cbor', EMPTY_CBOR_MAP), [name]: cid }))
  }

  /** The private page, below an index of the attacker. */
  async linkedPage(disguise: Disguise): Promise<string> {
    return this.#withIndex({ ...(await this.#page()), sha256: GUESSED_HASH }, disguise)
  }

  /** A private piece, with one file for each guess of one byte. Only the right guess matches the hash of its file. */
  async linkedPiece(disguise: Disguise): Promise<string> {
    const { served } = this.#world
    const rows = await this.#private.rows(this.#root)
    const { page, piece } = rows.find((row) => row.piece !== undefined)!
    const { lines } = await served.peer.root.rest(`GET /content/${page}?format=list`)
    const { cid } = lines.find(({ name }) => name === piece!.name)
    const guess = (digit: string): string =>
      formatRow({
        ...METADATA,
        type: 'file',
        path: `${PREFIX}${digit}`,
        size: 1,
        sha256: hash('sha256', digit),
        piece: { ...piece!, sha256: GUESSED_HASH },
        offset: PREFIX.length
      })
    const text = formatPage([...'0123456789abcdef'].map(guess))
    const links = {
      [PAGE_NAME]: await this.#encrypted(compressed(text), disguise),
      [piece!.name]: parseCid(cid['/'] ?? cid)
    }
    const first = { path: `${PREFIX}0`, position: 0 }
    return this.#withIndex(
      { name: PAGE, cid: await this.#directory(links), size: 0, sha256: hash('sha256', text), first },
      disguise
    )
  }

  /** The pages of another version, below an index of the attacker. */
  relabeled(index: Index, disguise: Disguise): Promise<string> {
    return this.#withIndex(index.pages[0]!, disguise)
  }

  get #private(): EncryptedContent {
    return new EncryptedContent(this.#world.served, this.#world.laptop.keyFile)
  }

  async #page(): Promise<Index['pages'][number]> {
    return (await this.#private.index(this.#root)).index.pages[0]!
  }

  async #withIndex(page: Index['pages'][number], disguise: Disguise): Promise<string> {
    const text = formatIndex({ ...disguise.header, pages: [page] }, [disguise.identity ?? (await generateIdentity())])
    return String(await this.#directory({ [INDEX_NAME]: await this.#encrypted(text, disguise), [page.name]: page.cid }))
  }

  async #encrypted(plaintext: Uint8Array | string, { recipients }: Disguise): Promise<CID> {
    const encrypter = new Encrypter()
    for (const key of recipients) encrypter.addRecipient(key)
    return this.#put('raw', await encrypter.encrypt(plaintext))
  }

  #directory(links: Record<string, CID>): Promise<CID> {
    const fields = Object.keys(links)
      .sort()
      .map((name) => field(2, Buffer.concat([field(1, links[name]!.bytes), field(2, Buffer.from(name))])))
    return this.#put('dag-pb', Buffer.concat([...fields, field(1, UNIXFS_DIRECTORY)]))
  }

  async #put(codec: string, bytes: Uint8Array): Promise<CID> {
    const { lines } = await this.#world.served.peer.root.proxy(`block/put?cid-codec=${codec}`, Uint8Array.from(bytes))
    return parseCid(lines[0].Key)
  }
}
