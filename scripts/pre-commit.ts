/** The hook `.githooks/pre-commit`: formats and lints the staged files. */
import { delimiter, dirname } from 'node:path'
import lintStaged from 'lint-staged'
import { root } from './lib/project.ts'

// The tools must run on this Node, which can be newer than the one on PATH.
process.env['PATH'] = [dirname(process.execPath), process.env['PATH']].join(delimiter)

const FORMAT = 'oxfmt --no-error-on-unmatched-pattern'
const isClean = await lintStaged({
  cwd: root,
  config: {
    '*.{ts,tsx,mjs,cjs}': [FORMAT, 'oxlint --no-error-on-unmatched-pattern'],
    '*.{md,json,yml,yaml,css}': FORMAT
  }
})
process.exitCode = isClean ? 0 : 1
