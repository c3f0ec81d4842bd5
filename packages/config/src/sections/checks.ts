/** A check that a number is above 0. */
export function above0(failure: string): { check: (value: number) => string | undefined; range: string } {
  return { check: (value) => (value > 0 ? undefined : failure), range: 'greater than 0' }
}

/** A check that a number is 0 or above. */
export function notBelow0(failure: string): { check: (value: number) => string | undefined; range: string } {
  return { check: (value) => (value >= 0 ? undefined : failure), range: 'at least 0' }
}

/** Like {@link notBelow0}, for an option that may be unset. */
export function unsetOrNotBelow0(message: string): {
  check(value: number | undefined): string | undefined
  range: string
} {
  return { check: (value = 0) => (value < 0 ? message : undefined), range: 'at least 0' }
}
