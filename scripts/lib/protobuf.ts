import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { generate } from 'protons'
import ts from 'typescript'
import { root } from './project.ts'

const compilerOptions = { target: ts.ScriptTarget.ES2025, module: ts.ModuleKind.ESNext }

/**
 * Generates the code for the schemas in the `proto` directories of all packages. protons writes namespaces, which Node
 * cannot run as TypeScript, so its output is compiled to JavaScript and declarations.
 *
 * @returns the content of each file, by its path relative to the root
 */
export async function generateProtobuf(): Promise<Map<string, string>> {
  const files = new Map<string, string>()
  for (const schema of schemas()) {
    const source = await runProtons(schema)
    const header = `// Code generated from ${basename(schema)} by "npm run proto". DO NOT EDIT.\n`
    const declarations = ts.transpileDeclaration(source, { compilerOptions }).outputText
    files.set(schema.replace(/proto$/, 'js'), header + ts.transpileModule(source, { compilerOptions }).outputText)
    // The encoders accept any bytes, while protons declares only those that are known not to be in shared memory.
    files.set(
      schema.replace(/proto$/, 'd.ts'),
      header + declarations.replaceAll('Uint8Array<ArrayBuffer>', 'Uint8Array')
    )
  }
  return files
}

function schemas(): string[] {
  return globSync('packages/{*,lib/*}/proto/*.proto', { cwd: root }).sort()
}

async function runProtons(schema: string): Promise<string> {
  const output = mkdtempSync(join(tmpdir(), 'protons-'))
  try {
    await generate(join(root, schema), { output })
    return readFileSync(join(output, `${basename(schema, '.proto')}.ts`), 'utf8')
  } finally {
    rmSync(output, { recursive: true })
  }
}
