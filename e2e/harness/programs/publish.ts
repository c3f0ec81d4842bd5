// publish.ts DIRECTORY PORT: serves the files of a directory over HTTP on 127.0.0.1. Exits when its standard input ends.
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { basename, join } from 'node:path'

const [, , directory = '', port = '0'] = process.argv
createServer((request, response) => {
  readFile(join(directory, basename(request.url ?? ''))).then(
    (content) => response.end(content),
    () => response.writeHead(404).end('missing\n')
  )
}).listen(Number(port), '127.0.0.1', () => process.stdout.write('listening\n'))
process.stdin.on('end', () => process.exit(0)).resume()
