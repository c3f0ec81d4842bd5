import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { build } from 'esbuild'
import { lazyCommonJs } from '../lib/lazy-commonjs.ts'

const FILES = {
  'main.mjs': `console.log('start')
    const { name, load, default: all } = await import('./library.js')
    console.log(name, all.name, (await load()).name, (await import('./module.mjs')).default)`,
  'library.js': `console.log('loaded')
    Object.defineProperty(exports, '__esModule', { value: true })
    exports.name = 'library'
    exports.load = () => import('./inner.cjs')`,
  'inner.cjs': `exports.name = 'inner'`,
  'module.mjs': `export default 'module'`
}

it('a bundle imports CommonJS modules on demand, with the same exports as in Node', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'lazy-commonjs-'))
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(directory.path, name), text)
  await build({
    absWorkingDir: directory.path,
    entryPoints: ['main.mjs'],
    bundle: true,
    splitting: true,
    format: 'esm',
    outdir: 'bundle',
    outExtension: { '.js': '.mjs' },
    plugins: [lazyCommonJs]
  })
  for (const main of ['main.mjs', 'bundle/main.mjs']) {
    const output = execFileSync(process.execPath, [main], { cwd: directory.path, encoding: 'utf8' })
    expect(output).toBe('start\nloaded\nlibrary library inner module\n')
  }
})
