/** Maximum number of series of a family: some label values come from other peers. */
export const MAX_SERIES = 1000

/** Maximum number of characters of a label value. */
export const MAX_VALUE_LENGTH = 256

/**
 * Milliseconds between two measurements of the delay of the event loop. A delay may exceed its measurement by this
 * much, but each measurement wakes the process: Node's default of 10 takes 0.6 % of a core.
 */
export const EVENT_LOOP_RESOLUTION = 300

/** Milliseconds over which delays of the event loop are collected. */
export const EVENT_LOOP_WINDOW = 60_000
