import type { Plugin } from 'esbuild'
import { readFileSync } from 'node:fs'

const FAILING_RESOLVE = `((name) => { throw new Error(name + ' is not part of this executable') })`

/**
 * Replaces `__dirname` and `require.resolve` in oclif and its dependencies, which use them to find plugins and TypeScript
 * loaders on disk. ctl has neither. With either name Bun writes the path of the checkout to the executable, so releases would
 * not be reproducible.
 */
export const noPaths: Plugin = {
  name: 'no-paths',
  setup(build) {
    build.onLoad({ filter: /node_modules\/(@oclif\/core\/lib|fdir)\/.*\.c?js$/ }, ({ path }) => ({
      loader: 'js',
      contents: readFileSync(path, 'utf8')
        .replaceAll('__dirname', "'/'")
        .replaceAll('require.resolve(', `${FAILING_RESOLVE}(`)
    }))
  }
}
