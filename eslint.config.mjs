// The one rule that Oxlint cannot run, since its plugins have no type information. All others are in oxlint.config.ts.
import { parser } from 'typescript-eslint'
import { noForeignWrites } from './scripts/lint/no-foreign-writes.mjs'

export default [
  // Signals and elements of the console's page are there to be assigned to.
  { ignores: ['**/*', '!packages/', '!packages/*/', '!packages/*/src/**', 'packages/console/'] },
  // The simulator works by replacing the clock and the random sources of the platform.
  { ignores: ['packages/simulator/src/platform/'] },
  {
    files: ['**/*.ts'],
    languageOptions: { parser, parserOptions: { project: 'tsconfig.lint.json', tsconfigRootDir: import.meta.dirname } },
    // Disable comments are meant for Oxlint.
    linterOptions: { noInlineConfig: true },
    plugins: { local: { rules: { 'no-foreign-writes': noForeignWrites } } },
    rules: { 'local/no-foreign-writes': 'error' }
  }
]
