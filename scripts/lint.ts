/** `npm run lint`: lint rules, format, unused exports, and import directions. */
import { runSideBySide, toolPath } from './lib/project.ts'

const codes = await runSideBySide([
  { args: [toolPath('eslint/bin/eslint.js'), '--max-warnings=0', '.'] },
  { args: [toolPath('oxlint/bin/oxlint')] },
  { args: [toolPath('oxfmt/bin/oxfmt'), '--check'] },
  { args: [toolPath('knip/bin/knip.js')] },
  {
    args: [
      toolPath('dependency-cruiser/bin/dependency-cruiser.mjs'),
      '--config',
      '.dependency-cruiser.mjs',
      'packages',
      'scripts',
      'e2e',
      'bench'
    ]
  }
])
process.exitCode = codes.find((code) => code !== 0) ?? 0
