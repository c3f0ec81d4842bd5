import type { Plugin } from 'esbuild'

const NAMESPACE = 'lazy-commonjs'

/**
 * Gives `import()` of a CommonJS module the named exports that it has in Node. With code splitting, esbuild exports only
 * `default`, so code that works from source would fail in the bundle. Applies to bundled libraries too.
 */
export const lazyCommonJs: Plugin = {
  name: NAMESPACE,
  setup(build) {
    const { absWorkingDir = process.cwd() } = build.initialOptions
    build.onResolve({ filter: /^/, namespace: 'file' }, async ({ path, kind, importer, resolveDir, pluginData }) => {
      if (kind !== 'dynamic-import' || pluginData === NAMESPACE) return undefined
      const target = await build.resolve(path, { kind, importer, resolveDir, pluginData: NAMESPACE })
      if (target.external || !/\.(js|cjs|cts)$/.test(target.path)) return undefined
      const { metafile } = await build.esbuild.build({
        absWorkingDir,
        entryPoints: [target.path],
        format: 'esm',
        metafile: true,
        write: false,
        logLevel: 'silent'
      })
      // A relative path, so that the bundle does not depend on the location of the checkout.
      const [name] = Object.entries(metafile.inputs).find(([, { format }]) => format === 'cjs') ?? []
      if (name === undefined) return undefined
      // The extension selects Node's meaning of `default`. With slashes, the name would be taken for an npm package.
      return { path: `${name.replaceAll('/', '+')}.mjs`, namespace: NAMESPACE, pluginData: `./${name}` }
    })
    // The names are known only at run time. If a module exports `then`, its `import()` resolves to what that provides.
    build.onLoad({ filter: /^/, namespace: NAMESPACE }, ({ pluginData }) => ({
      resolveDir: absWorkingDir,
      contents: `import * as namespace from ${JSON.stringify(pluginData)}
        export const then = (resolve) => resolve(namespace)`
    }))
  }
}
