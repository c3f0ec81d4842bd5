interface Scope {
  /** Whether to include the development dependencies. @default true */
  readonly dev?: boolean
}

/** Returns the packages of the lockfile in `directory` that are missing or have another version, as relative paths. */
export function findUninstalled(directory: string, scope?: Scope): string[]

/**
 * Runs `npm ci` in a directory, unless its packages are installed. `name` describes them in messages.
 *
 * @throws Error with the cause and the next step. No partial install remains
 */
export function install(directory: string, options: Scope & { readonly name: string }): Promise<void>

/** Returns the program and arguments that run the npm that started this script, or else the one on PATH. */
export function npmCommand(args: readonly string[]): [string, string[]]
