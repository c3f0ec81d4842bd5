/** Invalid value of a flag. The message is Go's reason, without the name of the flag. */
export class FlagValueError extends Error {
  override name = 'FlagValueError'
}

/** Invalid command line. The message is that of Go's flag package. */
export class UsageError extends Error {
  override name = 'UsageError'
  /** True if a flag was given under two of its names, which is reported without a heading for global options. */
  readonly twoForms: boolean

  constructor(message: string, twoForms = false) {
    super(message)
    this.twoForms = twoForms
  }
}

/** A flag that the command does not have. */
export class UnknownFlagError extends UsageError {
  override name = 'UnknownFlagError'
  /** Name without dashes. */
  readonly flag: string
  /** True if the Go release would take the flag for an argument, and so has no output for this error. */
  readonly followsArgument: boolean

  constructor(flag: string, followsArgument = false) {
    super(`flag provided but not defined: -${flag}`)
    this.flag = flag
    this.followsArgument = followsArgument
  }
}

/** Thrown for `--help`, so that the command does not run. */
export class HelpRequest extends Error {
  override name = 'HelpRequest'
}

/**
 * Ends the program: prints the message to standard error, unless it is empty, and exits with the code.
 *
 * @example
 * throw new ExitError('error parsing cid: invalid cid', 1)
 */
export class ExitError extends Error {
  override name = 'ExitError'
  readonly exitCode: number
  /** Suggested fixes, each printed on a line below the message. */
  readonly hints: readonly string[]

  constructor(message: string, exitCode = 1, options?: ErrorOptions & { hints?: readonly string[] }) {
    super(message, options)
    this.exitCode = exitCode
    this.hints = options?.hints ?? []
  }

  /** The error of a failed step, in the form of the Go programs: `error STEP: MESSAGE`. */
  static during(step: string, cause: unknown, exitCode = 1): ExitError {
    const message = cause instanceof Error ? cause.message : String(cause)
    return new ExitError(`error ${step}: ${message}`, exitCode, { cause })
  }
}
