/** Prints the port of each HTTPS request, and returns 404. Arguments: key file, certificate file, ports. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:https'

const [key = '', cert = '', ...ports] = process.argv.slice(2)
for (const port of ports) {
  const server = createServer({ key: readFileSync(key), cert: readFileSync(cert) }, (_, response) => {
    process.stdout.write(`request at ${port}\n`)
    response.writeHead(404).end()
  })
  await once(server.listen(Number(port), '127.0.0.1'), 'listening')
}
process.stdout.write('listening\n')
