// Jest reporter that fails a run in which tests were skipped, whether by `skip`, `todo` or a forgotten `only`.
import { relative } from 'node:path'
import process from 'node:process'

/** Appears in the name of a test that `needs` has skipped, the only kind of skip that is allowed. */
export const UNSUPPORTED = 'not available on this operating system'

export default class {
  #error

  /** @param {import('jest').Config} config */
  constructor(config) {
    this.config = config
  }

  onRunComplete(_contexts, { testResults }) {
    // Jest reports the tests that `-t` excludes as skipped too.
    const selected = new RegExp(this.config.testNamePattern ?? '', 'i')
    const skipped = testResults.flatMap((file) =>
      file.testResults
        .filter(({ status }) => status !== 'passed' && status !== 'failed')
        .filter(({ fullName }) => selected.test(fullName) && !fullName.includes(UNSUPPORTED))
        .map(({ fullName }) => `  ${relative(this.config.rootDir, file.testFilePath)}: ${fullName}\n`)
    )
    this.#error = skipped.length > 0 ? new Error('tests were skipped') : undefined
    if (this.#error === undefined) return
    process.stderr.write(`\nThese tests were skipped:\n${skipped.join('')}`)
    process.stderr.write('Remove skip, todo or only. Declare prerequisites with needs() from scripts/jest/needs.ts.\n')
  }

  getLastError() {
    return this.#error
  }
}
