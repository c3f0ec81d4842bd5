/**
 * `npm run site`: builds the documentation site into `dist/site`, with VitePress.
 * Pages must also render on GitHub, so they cannot use its extensions of Markdown.
 *
 * - `--serve` then serves the site, and prints its URL.
 * - `--base PATH` sets the path under which the site is published. The default is `/`.
 * - `--source-url URL` sets the prefix for links to source files.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { parseArgs } from 'node:util'
import { DocFiles } from './lib/docs/files.ts'
import { navigation, siteFiles } from './lib/docs/site.ts'
import { siteOnlyPages } from './lib/docs/site-only.ts'
import { installTool } from './lib/tools.ts'
import { root, runNode } from './lib/project.ts'

const { values } = parseArgs({
  options: { serve: { type: 'boolean' }, base: { type: 'string', default: '/' }, 'source-url': { type: 'string' } }
})

const directory = await installTool('site')
const files = new DocFiles(root, await siteOnlyPages())
const pages = join(directory, 'dist/pages')
rmSync(pages, { recursive: true, force: true })
for (const [path, content] of siteFiles(files, values['source-url'])) {
  mkdirSync(dirname(join(pages, path)), { recursive: true })
  writeFileSync(join(pages, path), content)
}

// The inputs of .vitepress/config.mjs.
const site = { base: values.base, outDir: join(root, 'dist/site'), sidebar: navigation(files) }
writeFileSync(join(directory, 'dist/site.json'), JSON.stringify(site))

const vitepress = join(directory, 'node_modules/.bin/vitepress')
process.exitCode = await runNode([vitepress, 'build', directory])
if (process.exitCode === 0 && values.serve) process.exitCode = await runNode([vitepress, 'preview', directory])
