import { expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'
import { root } from '../lib/project.ts'
import { KUBO_VERSION } from '../lib/testing/prerequisites.ts'

const read = (path: string): string => readFileSync(join(root, path), 'utf8')

const chart = parse(read('deploy/helm/ipfs-cluster/values.yaml'))

/** The images of the services in a Compose file, without duplicates. */
function imagesOf(path: string): string[] {
  const services: Record<string, { image: string }> = parse(read(path), { merge: true }).services
  return [...new Set(Object.values(services).map(({ image }) => image))]
}

it('the chart and the Compose file use the Kubo of the tests', () => {
  expect(chart.ipfs.image).toMatchObject({ repository: 'ipfs/kubo', tag: `v${KUBO_VERSION}` })
  const images = imagesOf('compose.yaml').filter((image) => image.includes('kubo'))
  expect(images).toEqual([`\${KUBO_IMAGE:-ipfs/kubo:v${KUBO_VERSION}}`])
})
