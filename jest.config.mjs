// One project for the unit tests, and one for each directory of e2e. The npm scripts (scripts/test.ts) also
// check the prerequisites and build the programs.
import { randomInt } from 'node:crypto'
import { readdirSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { readTable } from './scripts/lib/testing/tiers.ts'

// Texts of the Go release were recorded in this zone, and times are written in the local one.
process.env.TZ = 'UTC'

const rootDir = import.meta.dirname

const cores = availableParallelism()

const gateFiles = [...readTable()].filter(([, { tier }]) => tier === 'gate').map(([file]) => `<rootDir>/${file}`)

/** Files and number of workers of each suite (scripts/lib/testing/suites.ts), and of the gate. */
const SUITES = {
  default: { testMatch: ['**/*.test.ts', '!**/*.{system,go,long}.test.ts'], maxWorkers: cores },
  // Most of these wait for programs or timers.
  system: { testMatch: ['**/*.system.test.ts'], maxWorkers: cores + 1 },
  gate: { testMatch: gateFiles, maxWorkers: cores + 1 },
  go: { testMatch: ['**/*.go.test.ts'], maxWorkers: cores },
  // Some of these measure durations, or use the same container names.
  long: { testMatch: ['**/*.long.test.ts'], maxWorkers: 1 }
}
// Without a suite, as when an editor starts Jest, all of them match.
const suite = SUITES[process.env.IPFS_CLUSTER_TEST_SUITE] ?? { testMatch: ['**/*.test.ts'], maxWorkers: cores }

// Only the long suite draws new inputs, so that a failure of another suite is caused by the change under test.
const seed = process.env.IPFS_CLUSTER_TEST_SEED ?? (suite === SUITES.long ? 'random' : '1')
if (!/^(random|\d{1,15})$/.test(seed)) throw new Error(`IPFS_CLUSTER_TEST_SEED is '${seed}': use a number or 'random'`)
process.env.IPFS_CLUSTER_RUN_SEED = seed === 'random' ? String(randomInt(2 ** 31)) : seed
if (seed === 'random') process.stderr.write(`Seed of this run: ${process.env.IPFS_CLUSTER_RUN_SEED}\n`)

const E2E_PROJECTS = readdirSync(join(rootDir, 'e2e'), { withFileTypes: true })
  .filter((entry) => entry.isDirectory() && !['harness', 'node_modules'].includes(entry.name))
  .map(({ name }) => name)

/** @returns {import('jest').Config} */
function project(displayName, directories) {
  return {
    displayName,
    rootDir,
    roots: directories.map((directory) => `<rootDir>/${directory}`),
    testMatch: suite.testMatch,
    testEnvironment: '<rootDir>/scripts/jest/environment.mjs',
    resolver: '<rootDir>/scripts/jest/resolver.cjs',
    modulePathIgnorePatterns: ['<rootDir>/packages/(lib/)?[^/]+/dist/'],
    runtime: join(rootDir, 'scripts/jest/runtime.mjs'),
    // Node strips the types.
    transform: {}
  }
}

/** @type {import('jest').Config} */
export default {
  projects: [project('unit', ['packages', 'scripts']), ...E2E_PROJECTS.map((name) => project(name, [`e2e/${name}`]))],
  reporters: ['default', '<rootDir>/scripts/jest/slowest-reporter.mjs', '<rootDir>/scripts/jest/strict-reporter.mjs'],
  testSequencer: '<rootDir>/scripts/jest/sequencer.mjs',
  // Type stripping keeps lines and columns, so the coverage of V8 needs neither instrumentation nor source maps.
  coverageProvider: 'v8',
  collectCoverageFrom: ['packages/{*,lib/*}/src/**/*.{ts,tsx}'],
  coverageReporters: ['lcov', join(rootDir, 'scripts/jest/coverage-by-package.cjs')],
  watchman: false,
  maxWorkers: suite.maxWorkers,
  // A worker never unloads a module. With a limit, Jest also uses new workers for each run of `--watch`.
  workerIdleMemoryLimit: '500MB',
  // Milliseconds, for busy machines: only a test that hangs takes as long.
  testTimeout: 240_000
}
