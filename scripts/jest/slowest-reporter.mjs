// Jest reporter that lists the slowest files of a run, which are the candidates for the long suite.
import { relative } from 'node:path'
import process from 'node:process'

const MAX_FILES = 20

export default class {
  #rootDir

  constructor({ rootDir }) {
    this.#rootDir = rootDir
  }

  onRunComplete(_contexts, { testResults }) {
    if (testResults.length < 2) return
    const rows = testResults
      .toSorted((a, b) => b.perfStats.runtime - a.perfStats.runtime)
      .slice(0, MAX_FILES)
      .map(
        ({ perfStats, testFilePath }) =>
          `${(perfStats.runtime / 1000).toFixed(1).padStart(8)} s  ${relative(this.#rootDir, testFilePath)}\n`
      )
    process.stderr.write(`\nSlowest test files:\n${rows.join('')}`)
  }
}
