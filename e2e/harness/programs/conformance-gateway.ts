/**
 * Serves the fixtures of ipfs/gateway-conformance from an offline embedded node, until SIGTERM or SIGINT:
 * `node --conditions=@ipfs-cluster/source conformance-gateway.ts FIXTURES [PORT]`.
 * FIXTURES is the output directory of the suite's `extract-fixtures`. Prints `ready` once they are imported.
 */
import { globSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { ipfsNode } from '../../../packages/ipfs-node/src/index.ts'
import { parseNameMap } from '../../../packages/ipfs-node/src/names/static-names.ts'
import { temporaryDirectory } from '../directory.ts'

const [fixtures, port = '8080'] = process.argv.slice(2)
if (fixtures === undefined) throw new Error('usage: conformance-gateway.ts FIXTURES [PORT]')
const files = (pattern: string): string[] => globSync(pattern, { cwd: fixtures }).map((path) => join(fixtures, path))

// The name of a file starts with the key of its record. Some records are invalid on purpose.
const records = files('**/*.ipns-record').map((path) => [basename(path).replace(/[_.].*/, ''), readFileSync(path)])
const dnslinks = parseNameMap(readFileSync(join(fixtures, 'dnslinks.IPFS_NS_MAP'), 'utf8'))

using repo = temporaryDirectory()
const node = await ipfsNode({
  repo: repo.path,
  profile: 'offline',
  api: '/ip4/127.0.0.1/tcp/0',
  gateway: `/ip4/127.0.0.1/tcp/${port}`,
  hosting: { serve: 'any', subdomainHosts: ['example.com', 'localhost'] },
  staticNames: { ...dnslinks, ...Object.fromEntries(records) }
})
try {
  for (const path of files('**/*.car')) await importCar(path)
  console.log('ready')
  await new Promise((resolve) => process.once('SIGTERM', resolve).once('SIGINT', resolve))
} finally {
  await node.stop()
}

/** Does not pin the roots, as some DAGs lack blocks on purpose. */
async function importCar(path: string): Promise<void> {
  const body = new FormData()
  body.append('file', new Blob([readFileSync(path)]))
  const url = `http://127.0.0.1:${basename(node.apiMultiaddr)}/api/v0/dag/import?pin-roots=false`
  const response = await fetch(url, { method: 'POST', body })
  const text = await response.text()
  if (!response.ok) throw new Error(`cannot import ${path}: ${text}`)
}
