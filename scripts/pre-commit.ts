/** The hook `.githooks/pre-commit`: formats and lints the staged files. */
import lintStaged from 'lint-staged'
import { root } from './lib/project.ts'

const FORMAT = 'oxfmt --no-error-on-unmatched-pattern'
const isClean = await lintStaged({
  cwd: root,
  config: {
    '*.{ts,tsx,mjs,cjs}': [FORMAT, 'oxlint --no-error-on-unmatched-pattern'],
    '*.{md,json,yml,yaml,css}': FORMAT
  }
})
process.exitCode = isClean ? 0 : 1
