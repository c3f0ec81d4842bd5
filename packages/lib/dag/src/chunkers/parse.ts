import { ClusterError } from '@ipfs-cluster/api'
import { DEFAULT_CHUNK_SIZE, MAX_CHUNK_SIZE } from '../defaults.ts'
import { buzhashChunker } from './buzhash.ts'
import { RABIN_WINDOW, rabinChunker } from './rabin.ts'
import { sizeChunker } from './size.ts'
import type { Chunker } from './chunker.ts'

/**
 * Parses a chunker option such as `size-262144`, `rabin-131072`, `rabin-65536-131072-262144` or `buzhash`.
 *
 * @throws ClusterError `ERR_ADD_OPTION` if the chunker is unknown or its sizes are invalid, with the messages of the Go
 *   release
 */
export function parseChunker(text: string): Chunker {
  if (text === '' || text === 'default') return sizeChunker(DEFAULT_CHUNK_SIZE)
  const [name, ...parts] = text.split('-')
  switch (name) {
    case 'size':
      return parseSize(parts)
    case 'rabin':
      return parseRabin(parts)
    case 'buzhash':
      return buzhashChunker
    default:
      throw badOption(`unrecognized chunker option: ${text}`)
  }
}

function parseSize(parts: string[]): Chunker {
  const [text, ...more] = parts
  if (text === undefined || more.length > 0) throw badOption('incorrect chunker string format (expected size-{size})')
  const size = parseInteger(text)
  if (size <= 0) throw badOption('chunker size must be greater than 0')
  checkMaxSize(size)
  return sizeChunker(size)
}

function parseRabin(parts: string[]): Chunker {
  const [first, second, third] = parts
  if (first === undefined) return rabinAround(DEFAULT_CHUNK_SIZE)
  if (parts.length === 1) {
    const average = parseInteger(first)
    checkMaxSize(Math.trunc(average * 1.5))
    return rabinAround(average)
  }
  if (second === undefined || third === undefined || parts.length > 3) {
    throw badOption("incorrect format (expected 'rabin' 'rabin-[avg]' or 'rabin-[min]-[avg]-[max]'")
  }
  const min = parseLabelled(first, 'min', 'first label must be min')
  if (min < RABIN_WINDOW) throw tooSmall()
  const average = parseLabelled(second, 'avg', 'second label must be avg')
  const max = parseLabelled(third, 'max', 'final label must be max')
  if (min >= average) throw badOption('incorrect format: rabin-min must be smaller than rabin-avg')
  if (average >= max) throw badOption('incorrect format: rabin-avg must be smaller than rabin-max')
  checkMaxSize(max)
  return rabinChunker(min, average, max)
}

function rabinAround(average: number): Chunker {
  const min = Math.trunc(average / 3)
  // Such a minimum is refused. The Go release accepts it and creates a single chunk, which is too large to be
  // exchanged.
  if (min < RABIN_WINDOW) throw tooSmall()
  return rabinChunker(min, average, average + Math.trunc(average / 2))
}

/** Parses a number with an optional label, such as `min:16`. */
function parseLabelled(text: string, label: string, errorMessage: string): number {
  const parts = text.split(':')
  if (parts.length > 1 && parts[0] !== label) throw badOption(errorMessage)
  return parseInteger(parts.at(-1) ?? '')
}

function parseInteger(text: string): number {
  if (/^[+-]?\d+$/.test(text)) return Number(text)
  throw badOption(`strconv.Atoi: parsing ${JSON.stringify(text)}: invalid syntax`)
}

function checkMaxSize(size: number): void {
  if (size <= MAX_CHUNK_SIZE) return
  throw badOption(`chunker parameters may not exceed the maximum chunk size of ${MAX_CHUNK_SIZE}`)
}

function tooSmall(): ClusterError {
  return badOption('rabin min must be greater than 16')
}

/** The error for an invalid option of an import. */
export function badOption(message: string): ClusterError {
  return new ClusterError('ERR_ADD_OPTION', message)
}
