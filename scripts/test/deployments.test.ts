import { expect, it } from '@jest/globals'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'
import { root } from '../lib/project.ts'
import { NAMES } from '../lib/release/names.ts'

const read = (path: string): string => readFileSync(join(root, path), 'utf8')

const chart = parse(read('deploy/helm/ipfs-cluster/values.yaml'))

/** The images of the services in a Compose file, without duplicates. */
function imagesOf(path: string): string[] {
  const services: Record<string, { image: string }> = parse(read(path), { merge: true }).services
  return [...new Set(Object.values(services).map(({ image }) => image))]
}

it('the chart and the Compose file use the same release of Kubo', () => {
  expect(chart.ipfs.image).toMatchObject({ repository: 'ipfs/kubo', tag: expect.stringMatching(/^v\d+\.\d+\.\d+$/) })
  const images = imagesOf('compose.yaml').filter((image) => image.includes('kubo'))
  expect(images).toEqual([`\${KUBO_IMAGE:-ipfs/kubo:${chart.ipfs.image.tag}}`])
})

it.each(['compose.yaml', 'deploy/helm/ipfs-cluster/templates/statefulset.yaml'])(
  '%s makes Kubo sync its blocks',
  (path) => {
    const [, script = ''] = /sed -i '(.*?)'/.exec(read(path).replaceAll('\\"', '"')) ?? []
    const [, selector = '', from = '', to = ''] = /^\/(.+)\/s\/(\w+)\/(\w+)\/$/.exec(script) ?? []
    const lines = JSON.stringify({ sync: false, HashOnRead: false }, null, 2).split('\n')
    const edited = lines.map((line) => (line.includes(selector) ? line.replace(from, to) : line))
    expect(JSON.parse(edited.join('\n'))).toEqual({ sync: true, HashOnRead: false })
  }
)

it('the chart uses the published image', () => {
  expect(chart.image.repository).toBe(NAMES.image)
})

it.each(['compose.yaml', 'deploy/docker/compose.embedded.yaml'])('%s uses the published image', (path) => {
  expect(imagesOf(path).filter((image) => !image.includes('kubo'))).toEqual([`\${IPFS_CLUSTER_IMAGE:-${NAMES.image}}`])
})

it.each([
  ['image', /(?<=docker build -t )\S+|(?<=docker run (?:.*\\\n)+ +)\S+$/gm, NAMES.image],
  ['repository', /(?<=github\.com\/)\S+(?=\/releases\/download\/)/g, NAMES.repository ?? 'OWNER/NAME'],
  ['npm scope', /@[\w-]+(?=\/(?:client|core|ipfs-node)\b)/g, NAMES.scope]
])('the guides use the published %s', (_name, pattern, expected) => {
  const pages = globSync(['README.md', 'docs/{get-started,concepts,how-to,reference}/*.md'], { cwd: root })
  const found = pages.flatMap((page) => Array.from(read(page).matchAll(pattern), ([name]) => ({ page, name })))
  expect(found).not.toEqual([])
  expect(found.filter(({ name }) => name !== expected)).toEqual([])
})
