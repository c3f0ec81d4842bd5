// scripts/site.ts writes the pages and site.json.
import { defineConfig } from 'vitepress'
import { slugify } from '../../../lib/docs/markdown.ts'
import site from '../dist/site.json' with { type: 'json' }

const firstLink = ({ link, items }) => link ?? firstLink(items[0])

export default defineConfig({
  title: 'IPFS Cluster',
  description: 'Keep content pinned and replicated across many IPFS nodes',
  base: site.base,
  srcDir: 'dist/pages',
  cacheDir: 'dist/cache',
  outDir: site.outDir,
  // Mermaid is large, and only pages with a diagram load it.
  vite: { build: { chunkSizeWarningLimit: Infinity } },
  markdown: {
    // The pages are written for GitHub, so they use its anchors, and braces have no special meaning.
    anchor: { slugify },
    attrs: false,
    config({ renderer: { rules }, utils }) {
      const { fence, code_inline: code, text } = rules
      rules.text = (...args) => text(...args).replaceAll('{{', '<span v-pre>{{</span>')
      rules.code_inline = (...args) => code(...args).replace(/^<code(?! v-pre)/, '<code v-pre')
      rules.fence = (tokens, index, ...rest) =>
        tokens[index].info === 'mermaid'
          ? `<Diagram source="${utils.escapeHtml(tokens[index].content)}" />`
          : fence(tokens, index, ...rest)
    }
  },
  themeConfig: {
    nav: site.sidebar.map((section) => ({ text: section.text, link: firstLink(section) })),
    sidebar: site.sidebar,
    outline: [2, 3],
    search: {
      provider: 'local',
      options: {
        detailedView: true,
        miniSearch: {
          searchOptions: {
            // Most readers are operators, so guides rank above internals.
            boostDocument: (id) => (/\/(decisions|upstream|spec|repository)\//.test(id) ? 0.3 : 1)
          }
        }
      }
    }
  }
})
