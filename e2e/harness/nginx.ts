import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryDirectory } from './directory.ts'
import { freePorts } from './ports.ts'
import { Program } from './process.ts'
import { until } from './until.ts'

/**
 * Runs nginx until `resources` is disposed, and returns its port.
 *
 * @param server - returns the `server` block for a listen address
 */
export async function runNginx(server: (listen: string) => string, resources: AsyncDisposableStack): Promise<number> {
  const { path } = resources.use(temporaryDirectory())
  const [port = 0] = await freePorts(1)
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`)
  const http = `access_log off; client_max_body_size 0; ${paths.join(' ')} ${server(`127.0.0.1:${port}`)}`
  writeFileSync(join(path, 'nginx.conf'), `daemon off; master_process off; pid pid; events {} http { ${http} }`)
  const nginx = new Program('nginx', ['-p', path, '-c', 'nginx.conf', '-e', 'stderr'])
  resources.defer(async () => void (await nginx.stop('SIGKILL')))
  await until(async () => fetch(`http://127.0.0.1:${port}/health`).then(Boolean, () => false))
  return port
}
