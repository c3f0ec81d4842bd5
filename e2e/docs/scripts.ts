/** Compiles and runs TypeScript and JavaScript examples against the sources of the packages. */
import { symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root, SOURCE_CONDITION, toolPath } from '../../scripts/lib/project.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import type { Outcome, RunOptions } from '../harness/process.ts'
import { Program, runProgram } from '../harness/process.ts'
import type { Example } from './examples.ts'

/** Milliseconds after which an example that does not exit is killed. Less than the timeout of a test. */
const RUN_TIMEOUT = 180_000

const TSCONFIG = {
  extends: join(root, 'tsconfig.test.json'),
  compilerOptions: { allowJs: true, checkJs: true, incremental: false, tsBuildInfoFile: null },
  include: ['*.ts', '*.js']
}

/** Errors about missing type annotations, which JavaScript cannot have. */
const IMPLICIT_ANY = /^\d+\.js\(\d+,\d+\): error TS70\d\d:/

/** Creates a temporary ESM project that can import all packages of the repository. */
export function temporaryProject(): Disposable & { path: string } {
  const project = temporaryDirectory()
  writeFileSync(join(project.path, 'package.json'), '{ "type": "module" }')
  symlinkSync(join(root, 'node_modules'), join(project.path, 'node_modules'))
  return project
}

/** Type-checks examples in one compiler run. Returns the errors, each starting with `page.md:line`. */
export async function typeErrors(examples: readonly Example[]): Promise<string[]> {
  using project = temporaryProject()
  writeFileSync(join(project.path, 'tsconfig.json'), JSON.stringify(TSCONFIG))
  for (const [index, { language, line, code }] of examples.entries()) {
    // The padding makes the compiler report the line numbers of the page.
    writeFileSync(join(project.path, `${index}.${language}`), '\n'.repeat(line) + code)
  }
  const args = [toolPath('typescript-native/bin/tsc'), '--pretty', 'false']
  const { stdout, stderr } = await runProgram(process.execPath, args, { cwd: project.path })
  return (stdout + stderr)
    .split(/\n(?! )/)
    .filter((error) => error !== '' && !IMPLICIT_ANY.test(error))
    .map((error) =>
      error.replace(
        /^(\d+)\.[jt]s\((\d+),\d+\)/,
        (_, index: string, line: string) => `${examples[Number(index)]?.page}:${line}`
      )
    )
}

/** Runs an example with Node. `cwd` must be a {@link temporaryProject}, and is also the home directory. */
export async function runScript(
  { language, code }: Example,
  { cwd, env, prefix }: RunOptions & { cwd: string }
): Promise<Outcome> {
  const file = join(cwd, `example.${language}`)
  writeFileSync(file, code)
  const args = [`--conditions=${SOURCE_CONDITION}`, file]
  const program = new Program(process.execPath, args, { cwd, env: { HOME: cwd, ...env }, prefix })
  const timer = setTimeout(() => program.child.kill('SIGKILL'), RUN_TIMEOUT)
  const exitCode = await program.exited.finally(() => clearTimeout(timer))
  return { code: exitCode, stdout: program.stdout, stderr: program.stderr }
}
