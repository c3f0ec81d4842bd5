import { expect, it } from '@jest/globals'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryDirectory } from '../../harness/directory.ts'
import { runProgram } from '../../harness/process.ts'

const SCRIPT = join(import.meta.dirname, '../../../deploy/docker/healthcheck.sh')
const OTHER = { http_listen_multiaddress: '/ip4/127.0.0.1/tcp/9097' }

it.each([
  ['/ip4/0.0.0.0/tcp/9094', '', 'http://127.0.0.1:9094/health'],
  [['/ip6/::/tcp/9094', '/ip4/0.0.0.0/tcp/9094'], '', 'http://[::1]:9094/health'],
  ['/ip4/127.0.0.1/tcp/9094', '/ip4/0.0.0.0/tcp/80,/ip6/::/tcp/80', 'http://127.0.0.1:80/health'],
  [undefined, '', '']
])(
  'with %j in service.json and "%s" in the environment, the health check requests %s',
  async (listen, variable, expected) => {
    using directory = temporaryDirectory()
    mkdirSync(join(directory.path, 'bin'))
    writeFileSync(join(directory.path, 'bin/wget'), '#!/bin/sh\nfor url; do :; done; echo "$url"\n', { mode: 0o755 })
    const restapi = {
      ssl_cert_file: '',
      ...(listen !== undefined && { http_listen_multiaddress: listen }),
      headers: {}
    }
    const config = { api: { restapi, pinsvcapi: OTHER } }
    writeFileSync(join(directory.path, 'service.json'), JSON.stringify(config, undefined, 2))
    const env = {
      PATH: `${directory.path}/bin:/usr/bin:/bin`,
      IPFS_CLUSTER_PATH: directory.path,
      CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: variable
    }
    expect(await runProgram('sh', [SCRIPT], { env })).toMatchObject({ code: 0, stdout: expected && `${expected}\n` })
  }
)
