import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { describe, expect, it } from '@jest/globals'
import { ConfigError } from '../src/errors.ts'
import { parseIdentity } from '../src/identity.ts'
import { fetchConfiguration } from '../src/load.ts'
import { settingsOf } from '../src/origins.ts'
import {
  applyEnvironment,
  defaultServiceConfig,
  displayServiceConfig,
  parseServiceConfig
} from '../src/service-config.ts'

const defaults = (): ReturnType<typeof defaultServiceConfig> =>
  defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb', ipfsNode: true })

/** Message and hint of the error of `work`. */
async function errorOf(work: () => unknown): Promise<string> {
  try {
    await work()
  } catch (err) {
    if (err instanceof ConfigError) return `${err.message} ${err.hint}`
  }
  throw new Error('expected a ConfigError')
}

describe('secrets', () => {
  it.each([
    { CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: 'alice:MARK:b' },
    { CLUSTER_PINSVCAPI_BASICAUTHCREDENTIALS: 'alice:a,MARK' },
    { CLUSTER_TRACING_OTLPENDPOINT: 'http://user:MARK@collector' },
    { CLUSTER_IPFSNODE_ROUTERS: 'https://user:MARK@router' }
  ])('are not in the error for %j', async (env) => {
    expect(await errorOf(() => applyEnvironment(defaults(), env))).not.toContain('MARK')
  })

  it.each([
    ['{\n"cluster": {},\n"alice": MARK,\n"more": "text of some length"}', 3],
    ['{"a":\nMARK}', 2],
    ['MARK', 1]
  ])('are not in the syntax error of %j', async (text, line) => {
    for (const parse of [() => parseServiceConfig(text, 'file'), () => parseIdentity(text)]) {
      const error = await errorOf(parse)
      expect(error).not.toContain('MARK')
      expect(error).toContain(`line ${line}`)
    }
  })

  it('in the URL of a setting are not shown', () => {
    const env = { CLUSTER_RESTAPI_CORSALLOWEDORIGINS: 'http://app/?key=MARK' }
    const config = applyEnvironment(defaults(), env)
    const settings = [...settingsOf(config, { document: { name: 'file', text: '{}' }, env })]
    expect(displayServiceConfig(config) + JSON.stringify(settings)).not.toContain('MARK')
  })

  it('in a source URL are sent, and are not in errors', async () => {
    let authorization
    await using server = createServer(({ url, headers }, response) => {
      ;({ authorization } = headers)
      response.writeHead(404, { Connection: 'close' }).end(`no such file: ${url}`)
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const url = `http://user:MARK%2Fpassword@127.0.0.1:${(server.address() as AddressInfo).port}/a?token=MARKtoken`
    for (const source of [url, 'http://user:MARK/x@[/a?token=MARK']) {
      expect(await errorOf(() => fetchConfiguration(source))).not.toContain('MARK')
    }
    expect(authorization).toBe(`Basic ${btoa('user:MARK/password')}`)
  })
})
