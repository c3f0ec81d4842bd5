import { crc32 } from 'node:zlib'

/**
 * Version of the format of pages and of their lines. Increase it whenever `putStoredPin` writes another text for a pin:
 * pages of other versions are rebuilt.
 */
const VERSION = 2

/** Exclusive upper bound of all keys, which are base32. */
export const END = '~'

/**
 * Bytes of lines after which a new page begins: some 200 pins. Each page passes a dozen steps on its way to a socket,
 * which took half of a list with 32 KiB. Pages have up to 1.5 times this size, and from 128 KiB on each would be mapped
 * again.
 */
export const PAGE_SIZE = 80 * 1024

export const LINE_FEED = 0x0a

/** Digits of a checksum, with which a page begins. */
const CHECKSUM_LENGTH = 8

/** Times of pins in milliseconds: the first ones of a cluster, and expiries of the coming years. */
const FIRST_WEEK = Date.UTC(2015, 0)
const LAST_WEEK = Date.UTC(2040, 0)
const WEEK = 7 * 24 * 60 * 60 * 1000

/** A range of keys. */
export interface KeyBounds {
  /** Inclusive. */
  readonly first: string
  /** Exclusive. */
  readonly end: string
}

/** Lines of all pins in a range of keys. */
export interface Page extends KeyBounds {
  /** Lines of the pins, sorted by key. */
  readonly lines: Buffer
  /** The stored value that `lines` is a part of. */
  readonly stored?: Uint8Array
}

/** Exclusive upper bound of a range that ends with a key: no key contains a zero. */
export function behind(key: string): string {
  return `${key}0`
}

/**
 * Encodes pages and checks them: a page that does not match its checksum does not exist. The checksum includes what
 * else a page depends on, such as the local time zone, in which its lines have their times.
 */
export class PageCodec {
  readonly #seed: number

  constructor(timeZone: string = localOffsets()) {
    this.#seed = crc32(`${VERSION} ${timeZone}`)
  }

  encode({ first, end, lines }: Page): Uint8Array {
    const value = Buffer.concat([Buffer.from(`${' '.repeat(CHECKSUM_LENGTH)}${end}\n`), lines])
    value.write(this.#checksum(first, value), 'latin1')
    return value
  }

  /** @returns undefined if the page is damaged or outdated */
  decode(first: string, value: Uint8Array): Page | undefined {
    const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength)
    const checksum = bytes.toString('latin1', 0, CHECKSUM_LENGTH)
    if (checksum !== this.#checksum(first, bytes)) return undefined
    const start = bytes.indexOf(LINE_FEED) + 1
    return {
      first,
      end: bytes.toString('latin1', CHECKSUM_LENGTH, start - 1),
      lines: bytes.subarray(start),
      stored: value
    }
  }

  #checksum(first: string, value: Buffer): string {
    const sum = crc32(value.subarray(CHECKSUM_LENGTH), crc32(first, this.#seed))
    return sum.toString(16).padStart(CHECKSUM_LENGTH, '0')
  }
}

/**
 * UTC offsets of the local time zone, one for each week. Unlike its name, they change with its rules, which a release
 * of Node may correct. To ask `Intl` for the name takes a hundred times as long.
 */
function localOffsets(): string {
  let offsets = ''
  for (let time = FIRST_WEEK; time < LAST_WEEK; time += WEEK) offsets += `${new Date(time).getTimezoneOffset()} `
  return offsets
}
