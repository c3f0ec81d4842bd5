import type { Plugin } from 'esbuild'
import { hash } from 'node:crypto'
import { isBuiltin } from 'node:module'
import { relative } from 'node:path'
import { root } from './project.ts'

/**
 * Takes the modules of Node from `process.getBuiltinModule`, and only the exports that are used. An `import` evaluates all
 * getters of a module, and these load further ones: undici for `node:http` (70 ms of CPU time and some megabytes),
 * workers and more for `node:util` and others (8 ms and 1.5 MiB together).
 */
export const lazyBuiltins: Plugin = {
  name: 'lazy-builtins',
  setup(build) {
    build.onResolve({ filter: /^(node:)?[a-z\d_/]+$/ }, ({ kind, path, importer }) =>
      kind === 'import-statement' && isBuiltin(path)
        ? // A copy for each importer stays in its chunk.
          { path, suffix: `?${hash('sha1', relative(root, importer))}`, namespace: 'builtin', sideEffects: false }
        : undefined
    )
    build.onLoad({ filter: /^/, namespace: 'builtin' }, ({ path }) => ({ contents: exportsOf(path) }))
  }
}

function exportsOf(id: string): string {
  const names = Object.keys(process.getBuiltinModule(id) ?? {})
  return [
    `const builtin = /* @__PURE__ */ process.getBuiltinModule('${id}')`,
    'export default builtin',
    ...names.map(
      (name) => `const _${name} = /* @__PURE__ */ Reflect.get(builtin, '${name}'); export { _${name} as ${name} }`
    )
  ].join('\n')
}
