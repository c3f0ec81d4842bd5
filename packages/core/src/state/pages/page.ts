import { crc32 } from 'node:zlib'

/**
 * Version of the format of pages and of their lines. Increase it whenever `putStoredPin` writes another text for a pin:
 * pages of other versions are rebuilt.
 */
const VERSION = 2

/** Exclusive upper bound of all keys, which are base32. */
export const END = '~'

/**
 * The bytes of lines after which a new page begins: about 200 pins. Each page passes through a dozen steps on its way
 * to a socket, and with 32 KiB pages those steps take half the time of a listing. Pages grow to 1.5 times this size,
 * and must stay below 128 KiB, from which each allocation needs a new memory mapping.
 */
export const PAGE_SIZE = 80 * 1024

export const LINE_FEED = 0x0a

/** The number of digits in the checksum at the start of a page. */
const CHECKSUM_LENGTH = 8

/**
 * The range of pin times in Unix milliseconds: from the first pins of any cluster to the expiries of the coming years.
 */
const FIRST_WEEK = Date.UTC(2015, 0)
const LAST_WEEK = Date.UTC(2040, 0)
const WEEK = 7 * 24 * 60 * 60 * 1000

/** A range of keys. */
export interface KeyBounds {
  /** The inclusive lower bound. */
  readonly first: string
  /** The exclusive upper bound. */
  readonly end: string
}

/** Lines of all pins in a range of keys. */
export interface Page extends KeyBounds {
  /** Lines of the pins, sorted by key. */
  readonly lines: Buffer
  /** The stored value that `lines` is a part of. */
  readonly stored?: Uint8Array
}

/**
 * Returns the exclusive upper bound of a range that ends with a key. Appending `0` works because base32 keys never
 * contain that digit.
 */
export function behind(key: string): string {
  return `${key}0`
}

/**
 * Encodes and verifies pages. A page that does not match its checksum counts as missing. The checksum also covers the
 * settings that a page depends on, such as the local time zone in which its lines are formatted.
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
 * UTC offsets of the local time zone, one for each week. Unlike the name of the zone, the offsets change with its
 * rules, which a release of Node may correct. Asking `Intl` for the name also takes a hundred times as long.
 */
function localOffsets(): string {
  let offsets = ''
  for (let time = FIRST_WEEK; time < LAST_WEEK; time += WEEK) offsets += `${new Date(time).getTimezoneOffset()} `
  return offsets
}
