import { getServers } from 'node:dns'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryDirectory } from './directory.ts'
import type { Namespace } from './namespace.ts'
import { Program } from './process.ts'

/** TXT records by name, in lower case. Without any, the server fails. */
export type TxtRecords = Readonly<Record<string, readonly string[]>>

/** Runs the DNS server of a namespace until `resources` is disposed. @returns a function that replaces its records */
export async function runDns(
  namespace: Namespace,
  records: TxtRecords,
  resources: AsyncDisposableStack
): Promise<(records: TxtRecords) => void> {
  const file = join(resources.use(temporaryDirectory()).path, 'records')
  const publish = (next: TxtRecords): void => {
    const lines = Object.entries(next).flatMap(([name, texts]) => texts.map((text) => `${name} ${text}\n`))
    writeFileSync(file, lines.join(''))
  }
  publish(records)
  // The namespace shares the resolver configuration of the machine.
  const [resolver = '127.0.0.1'] = getServers()
  namespace.run('ip', 'address', 'replace', resolver, 'dev', 'lo')
  const args = [join(import.meta.dirname, 'programs/dnslink-server.ts'), resolver, file]
  const server = new Program(process.execPath, args, { prefix: namespace.prefix })
  resources.defer(async () => void (await server.stop()))
  await server.waitFor(/listening/)
  return publish
}
