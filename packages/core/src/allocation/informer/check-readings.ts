import { MAX_NAME_LENGTH, MAX_READINGS, MAX_VALUE_LENGTH } from './defaults.ts'
import { isInt64 } from './int64.ts'
import type { Reading } from './interface.ts'

/** The valid readings, and the faults of the invalid ones. */
export interface CheckedReadings {
  readings: Reading[]
  faults: string[]
}

/**
 * Validates the readings of a plugin.
 *
 * @throws TypeError if `answer` is not a list of at most 64 readings
 */
export function checkReadings(answer: unknown): CheckedReadings {
  if (!Array.isArray(answer)) throw new TypeError('its readings are not a list')
  if (answer.length > MAX_READINGS)
    throw new TypeError(`it returns ${answer.length} readings, more than ${MAX_READINGS}`)
  const checked: CheckedReadings = { readings: [], faults: [] }
  for (const each of answer as unknown[]) {
    const reading = readingOf(each)
    if (typeof reading === 'string') checked.faults.push(reading)
    else checked.readings.push(reading)
  }
  return checked
}

/** Returns the reading, or a description of its fault. */
function readingOf(value: unknown): Reading | string {
  if (typeof value !== 'object' || value === null) return 'a reading is not an object'
  const { name, value: text, weight: given = 0n, partitionable = false } = value as Record<string, unknown>
  if (typeof name !== 'string' || name === '' || name.length > MAX_NAME_LENGTH) return 'a reading has no usable name'
  if (name === 'ping') return 'the metric name ping is reserved'
  if (typeof text !== 'string' || text.length > MAX_VALUE_LENGTH) {
    return `the value of ${name} must be a string of at most ${MAX_VALUE_LENGTH} characters`
  }
  if (typeof partitionable !== 'boolean') return `the partitionable field of ${name} must be a boolean`
  const weight = weightOf(given)
  if (weight === undefined) return `the weight of ${name} must be a 64-bit integer, but is ${String(given)}`
  return { name, value: text, weight, partitionable }
}

/** Converts a bigint or a safe integer to a weight. Returns undefined for other values, and outside the int64 range. */
function weightOf(given: unknown): bigint | undefined {
  const weight = typeof given === 'number' && Number.isSafeInteger(given) ? BigInt(given) : given
  return typeof weight === 'bigint' && isInt64(weight) ? weight : undefined
}
