import { existsSync, globSync, readFileSync } from 'node:fs'
import { join, matchesGlob } from 'node:path'

/** The files below a directory, together with generated pages that are not on disk. Paths are relative to the directory. */
export class DocFiles {
  readonly #root: string
  readonly #generated: ReadonlyMap<string, string>

  /** @param generated - text by path */
  constructor(root: string, generated: ReadonlyMap<string, string> = new Map()) {
    this.#root = root
    this.#generated = generated
  }

  /** Returns the sorted paths that match a glob. */
  list(pattern: string, exclude: string[] = []): string[] {
    const generated = [...this.#generated.keys()].filter((path) => matchesGlob(path, pattern))
    return [...globSync(pattern, { cwd: this.#root, exclude }), ...generated].sort()
  }

  has(path: string): boolean {
    return this.#generated.has(path) || existsSync(join(this.#root, path))
  }

  text(path: string): string {
    return this.#generated.get(path) ?? this.bytes(path).toString()
  }

  bytes(path: string): Buffer {
    return readFileSync(join(this.#root, path))
  }
}
