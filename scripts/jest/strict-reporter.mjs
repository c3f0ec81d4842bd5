// Jest reporter that fails a run in which tests were skipped, whether by `skip`, `todo` or a forgotten `only`. It also
// writes a summary of the run to the file IPFS_CLUSTER_TEST_SUMMARY, for the closing lines of scripts/test.ts.
import { writeFileSync } from 'node:fs'
import { relative } from 'node:path'
import process from 'node:process'
import { UNSUPPORTED } from '../lib/testing/prerequisites.ts'

export default class {
  #config
  #error

  constructor(config) {
    this.#config = config
  }

  onRunComplete(_contexts, results) {
    // Jest reports the tests that `-t` excludes as skipped too.
    const selected = new RegExp(this.#config.testNamePattern ?? '', 'i')
    const pathOf = ({ testFilePath }) => relative(this.#config.rootDir, testFilePath)
    const skippedIn = (file) =>
      file.testResults
        .filter(({ status, fullName }) => status !== 'passed' && status !== 'failed' && selected.test(fullName))
        .map(({ fullName }) => `${pathOf(file)}: ${fullName}`)
    const isForbidden = (name) => !name.includes(UNSUPPORTED)
    const skipped = results.testResults.flatMap(skippedIn)
    const forbidden = skipped.filter(isForbidden)
    this.#error = forbidden.length > 0 ? new Error('tests were skipped') : undefined
    if (this.#error !== undefined) {
      process.stderr.write(`\nSkipped tests count as failed:\n${forbidden.map((name) => `  ${name}\n`).join('')}`)
      process.stderr.write('Remove skip, todo or only. Declare prerequisites with needs(): see CONTRIBUTING.md.\n')
    }
    const hasFailed = (file) => file.numFailingTests > 0 || file.testExecError || skippedIn(file).some(isForbidden)
    const complete = results.testResults.filter((file) => !hasFailed(file) && file.numPendingTests === 0)
    const summary = {
      passed: results.numPassedTests,
      // A file that cannot be loaded has no failed tests.
      failed: results.numFailedTests + results.numRuntimeErrorTestSuites + forbidden.length,
      skipped: skipped.length - forbidden.length,
      failedFiles: results.testResults.filter(hasFailed).map(pathOf).sort(),
      wallTimes: Object.fromEntries(complete.map((file) => [pathOf(file), file.perfStats.runtime / 1000]))
    }
    const file = process.env.IPFS_CLUSTER_TEST_SUMMARY
    if (file !== undefined) writeFileSync(file, JSON.stringify(summary))
  }

  getLastError() {
    return this.#error
  }
}
