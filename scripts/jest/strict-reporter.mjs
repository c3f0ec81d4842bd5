// Jest reporter that fails a run in which tests were skipped, whether by `skip`, `todo` or a forgotten `only`. It also
// writes the counts of the run to the file IPFS_CLUSTER_TEST_COUNTS, for the closing line of scripts/test.ts.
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
    const skipped = results.testResults.flatMap(({ testFilePath, testResults }) =>
      testResults
        .filter(({ status, fullName }) => status !== 'passed' && status !== 'failed' && selected.test(fullName))
        .map(({ fullName }) => `${relative(this.#config.rootDir, testFilePath)}: ${fullName}`)
    )
    const forbidden = skipped.filter((name) => !name.includes(UNSUPPORTED))
    this.#error = forbidden.length > 0 ? new Error('tests were skipped') : undefined
    if (this.#error !== undefined) {
      process.stderr.write(`\nSkipped tests count as failed:\n${forbidden.map((name) => `  ${name}\n`).join('')}`)
      process.stderr.write('Remove skip, todo or only. Declare prerequisites with needs(): see CONTRIBUTING.md.\n')
    }
    const counts = {
      passed: results.numPassedTests,
      // A file that cannot be loaded has no failed tests.
      failed: results.numFailedTests + results.numRuntimeErrorTestSuites + forbidden.length,
      skipped: skipped.length - forbidden.length
    }
    const file = process.env.IPFS_CLUSTER_TEST_COUNTS
    if (file !== undefined) writeFileSync(file, JSON.stringify(counts))
  }

  getLastError() {
    return this.#error
  }
}
