import process from 'node:process'

/**
 * Environment of programs under test: the search path, the time zone, and the clock that faketime sets.
 * Other variables, such as settings, colours and the locale, could change their output.
 */
export const SHARED_ENV: Readonly<Record<string, string | undefined>> = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => /^(PATH|TZ|LD_PRELOAD|FAKETIME.*)$/.test(name))
)
