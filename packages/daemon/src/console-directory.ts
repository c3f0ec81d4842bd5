import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

/** Directory with the built web console, beside the bundle of the program; undefined without a bundle. */
export function consoleDirectory(): string | undefined {
  // Modules that a bundle loads on demand are in a directory beside the bundle.
  const directories = ['console', '../console'].map((path) => fileURLToPath(new URL(path, import.meta.url)))
  return directories.find((directory) => existsSync(`${directory}/index.html`))
}
