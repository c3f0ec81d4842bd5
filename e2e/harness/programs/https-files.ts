/**
 * `node https-files.ts DIRECTORY HOST`: serves the files of a directory over HTTPS, with its `key.pem` and `cert.pem`. It
 * plays a delegated router and a trustless gateway.
 */
import { readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:https'
import { basename, join } from 'node:path'

const [directory = '', host] = process.argv.slice(2)
const tls = { key: readFileSync(join(directory, 'key.pem')), cert: readFileSync(join(directory, 'cert.pem')) }
createServer(tls, ({ url = '' }, response) => {
  const isBlock = url.startsWith('/ipfs/')
  const name = basename(url.replace(/\?.*/, '')) + (isBlock ? '.block' : '.json')
  readFile(join(directory, name)).then(
    (body) =>
      response.writeHead(200, { 'Content-Type': isBlock ? 'application/vnd.ipld.raw' : 'application/json' }).end(body),
    () => response.writeHead(404).end()
  )
}).listen(443, host, () => process.stdout.write('listening\n'))
