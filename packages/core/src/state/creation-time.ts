import { Time } from '@ipfs-cluster/api'

/** The number of possible millisecond values. 0 is not used, so that every time has a fraction. */
const SLOTS = 999

/** Added to Unix milliseconds, so that the zero time of the Go release is not negative. */
const OFFSET = 2 ** 46

/** Length of {@link timeDigits}. */
export const TIME_DIGITS = 12

const LATEST = 16 ** TIME_DIGITS - 1

/**
 * Creation time of a pin for listings by time. Clients use it for pagination, so it must differ between pins, but the
 * pinset stores whole seconds. The milliseconds are derived from the CID, so they are the same on every peer. There is
 * no finer fraction, because clients that use `Date` would lose it.
 *
 * @param key - key of the pin in the pinset
 */
export function creationTime(key: string, timestamp: Time): Time {
  return new Time(timestamp.seconds, (1 + (hash(key) % SLOTS)) * 1_000_000, 0)
}

/** Encodes Unix milliseconds as {@link TIME_DIGITS} hex digits, which sort chronologically. */
export function timeDigits(milliseconds: number): string {
  const clamped = Math.min(Math.max(Math.ceil(milliseconds) + OFFSET, 0), LATEST)
  return hex6(Math.floor(clamped / HALF)) + hex6(clamped % HALF)
}

/** Digits are made in two halves, since bit operations take 32 bits. */
const HALF = 16 ** (TIME_DIGITS / 2)

/** Two hex digits for each byte: `toString(16)` would call into V8's runtime for each pin. */
const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'))

function hex6(value: number): string {
  return `${HEX[value >> 16]}${HEX[(value >> 8) & 0xff]}${HEX[value & 0xff]}`
}

/** Inverse of {@link timeDigits}. */
export function timeOfDigits(digits: string): number {
  return Number.parseInt(digits, 16) - OFFSET
}

/** Computes the 32-bit FNV-1a hash. */
function hash(text: string): number {
  let sum = 0x811c9dc5
  for (let i = 0; i < text.length; i++) sum = Math.imul(sum ^ text.charCodeAt(i), 0x01000193)
  return sum >>> 0
}
