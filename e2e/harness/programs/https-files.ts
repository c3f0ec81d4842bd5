/**
 * `node https-files.ts DIRECTORY HOST`: serves the files of a directory over HTTPS, with its `key.pem` and `cert.pem`. It
 * plays a delegated router, which also stores IPNS records, and a trustless gateway.
 */
import { readFileSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:https'
import { basename, join } from 'node:path'
import { buffer } from 'node:stream/consumers'

const [directory = '', host] = process.argv.slice(2)
const tls = { key: readFileSync(join(directory, 'key.pem')), cert: readFileSync(join(directory, 'cert.pem')) }
createServer(tls, (request, response) => {
  const { url = '', method } = request
  const isBlock = url.startsWith('/ipfs/')
  const name = basename(url.replace(/\?.*/, '')) + (isBlock ? '.block' : '.json')
  const stored = method === 'PUT' ? buffer(request).then((body) => writeFile(join(directory, name), body)) : undefined
  const reading = Promise.resolve(stored).then(() => readFile(join(directory, name)))
  reading.then(
    (body) =>
      response.writeHead(200, { 'Content-Type': isBlock ? 'application/vnd.ipld.raw' : 'application/json' }).end(body),
    () => response.writeHead(404).end()
  )
}).listen(443, host, () => process.stdout.write('listening\n'))
