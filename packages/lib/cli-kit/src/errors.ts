/** Invalid value of a flag. The message is Go's reason, without the name of the flag. */
export class FlagValueError extends Error {
  override name = 'FlagValueError'
}

/** Invalid command line. The message matches Go's flag package. */
export class UsageError extends Error {
  override name = 'UsageError'
  /** True if a flag was given under two of its names, which is reported without a heading for global options. */
  readonly twoForms: boolean

  constructor(message: string, twoForms = false) {
    super(message)
    this.twoForms = twoForms
  }
}

/** A flag that the command does not define. */
export class UnknownFlagError extends UsageError {
  override name = 'UnknownFlagError'
  /** Name without dashes. */
  readonly flag: string
  /** True if the Go release would treat the flag as an argument, and so defines no output for this error. */
  readonly followsArgument: boolean

  constructor(flag: string, followsArgument = false) {
    super(`flag provided but not defined: -${flag}`)
    this.flag = flag
    this.followsArgument = followsArgument
  }
}

/** An empty value, which only flags and commands that the Go release lacks refuse. */
export class EmptyValueError extends UsageError {
  override name = 'EmptyValueError'
}

/** Thrown for `--help`, so that the command does not run. */
export class HelpRequest extends Error {
  override name = 'HelpRequest'
}

/** The steps that the Go programs name in their errors. Scripts match that text. */
const GO_STEPS = [
  /^applying environment variables to (configuration|the identity)$/,
  /^creating (.* component|API client|configs|datastore|output file|state manager)$/,
  /^parsing (cid|expire-in|from Cid|peer ID|user-provided secret|(bootstrap|host|peer) multiaddress.*)$/s,
  /^saving (default configuration|identity\.json|peers to peerstore)$/,
  /^(cleaning|exporting|importing) state$/,
  /^(generating graph|getting AddrInfos from peer multiaddresses|loading configurations|obtaining execution lock)$/,
  /^(randomizing ports|reading import file|setting up Tracing|starting cluster)$/
]

/**
 * Ends the program: prints the message to standard error, and exits with the code. Only the code of a signal, such as
 * 130, may have an empty message.
 *
 * @example
 * throw new ExitError('error : --since needs --all', 1)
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

  /**
   * The error of a failed step: `error : STEP: MESSAGE`, or `error STEP: MESSAGE` for a step of the Go programs.
   *
   * @param step - such as `reading the archive`; empty if the message is sufficient
   */
  static during(step: string, cause: unknown, hints: readonly string[] = []): ExitError {
    const message = cause instanceof Error ? cause.message : String(cause)
    const isGo = step === '' || GO_STEPS.some((pattern) => pattern.test(step))
    return new ExitError(`error ${isGo ? '' : ': '}${step}: ${message}`, 1, { cause, hints })
  }
}
