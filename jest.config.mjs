// One project for the unit tests, and one for each directory of e2e. scripts/test.ts selects the files of a suite.
import { readdirSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'

// Texts of the Go release were recorded in this zone, and times are written in the local one.
process.env.TZ = 'UTC'

const rootDir = import.meta.dirname

const E2E_PROJECTS = readdirSync(join(rootDir, 'e2e'), { withFileTypes: true })
  .filter((entry) => entry.isDirectory() && !['harness', 'node_modules'].includes(entry.name))
  .map(({ name }) => name)

/** @returns {import('jest').Config} */
function project(displayName, directories) {
  return {
    displayName,
    rootDir,
    roots: directories.map((directory) => `<rootDir>/${directory}`),
    testMatch: ['**/*.test.ts'],
    testEnvironment: '<rootDir>/scripts/jest/environment.mjs',
    testEnvironmentOptions: { customExportConditions: ['@ipfs-cluster/source', 'node', 'node-addons'] },
    modulePathIgnorePatterns: ['<rootDir>/packages/[^/]+/dist/'],
    extensionsToTreatAsEsm: ['.ts'],
    moduleNameMapper: { '^aegir/chai$': '<rootDir>/scripts/jest/aegir-chai.mjs' },
    transform: { '\\.ts$': '<rootDir>/scripts/jest/strip-types.mjs' }
  }
}

/** @type {import('jest').Config} */
export default {
  projects: [project('unit', ['packages', 'scripts']), ...E2E_PROJECTS.map((name) => project(name, [`e2e/${name}`]))],
  reporters: ['default', '<rootDir>/scripts/jest/strict-reporter.mjs'],
  // The default provider instruments with Babel, which cannot parse `using` declarations.
  coverageProvider: 'v8',
  collectCoverageFrom: ['packages/*/src/**/*.{ts,tsx}'],
  coverageReporters: ['lcov', join(rootDir, 'scripts/jest/coverage-by-package.cjs')],
  watchman: false,
  // More workers than cores, since many tests wait for programs or timers.
  maxWorkers: Math.ceil(availableParallelism() * 1.5),
  // The compilation cache of V8 keeps some 10 MB of each test file, so that garbage collection takes longer and longer.
  workerIdleMemoryLimit: '200MB',
  // Milliseconds, for busy machines: only a test that hangs takes as long.
  testTimeout: 240_000
}
